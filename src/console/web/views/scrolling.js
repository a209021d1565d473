// Back and Forward return to the place in a view. The browser cannot do that, because the view's
// rows arrive later.

/** The keys are the states of the entries in the tab's history. @type {Map<number, number>} */
const places = new Map();
let entry = 0;
/** @type {number | undefined} */
let wanted;

history.scrollRestoration = 'manual';
for (const type of ['wheel', 'keydown', 'pointerdown'])
  addEventListener(type, () => (wanted = undefined), { passive: true });

/** Call it while the view that is left is still there. */
export function changeEntry() {
  places.set(entry, wanted ?? scrollY);
  if (!history.state) history.replaceState(Math.random(), '');
  entry = history.state;
  wanted = places.get(entry) ?? 0;
}

/** Call it after each drawing of the view. */
export function scrollToPlace() {
  if (wanted === undefined) return;
  scrollTo(0, wanted);
  if (scrollY >= wanted - 1) wanted = undefined;
}
