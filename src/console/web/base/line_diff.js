// Compares two texts line by line, with the library in lib/diff.js.

/** The library's time grows with the square of this number. */
export const MAX_DIFFERING_LINES = 2000;
const CONTEXT_LINES = 3;

/** @typedef {{ kind: 'same' | 'added' | 'removed' | 'skipped', text: string }} DiffLine */

/** @param {DiffLine['kind']} kind @param {string[]} texts @returns {DiffLine[]} */
const linesOf = (kind, texts) => texts.map((text) => ({ kind, text }));

/**
 * Replaces unchanged lines that are far from a change by their number.
 * @param {DiffLine[]} lines
 */
function withoutDistantLines(lines) {
  /** @type {DiffLine[]} */
  const kept = [];
  let skipped = 0;
  lines.forEach((line, at) => {
    const near = lines.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1);
    skipped = near.some(({ kind }) => kind !== 'same') ? 0 : skipped + 1;
    if (skipped > 1) kept.pop();
    const text = `${skipped} unchanged ${skipped === 1 ? 'line' : 'lines'}`;
    kept.push(skipped === 0 ? line : { kind: 'skipped', text });
  });
  return kept;
}

/**
 * Returns null if too many lines lie between the first and the last difference.
 * @param {string} before @param {string} after
 */
export function lineDiff(before, after) {
  const [a, b] = [before.split('\n'), after.split('\n')];
  const shorter = Math.min(a.length, b.length);
  let head = 0;
  let tail = 0;
  while (head < shorter && a[head] === b[head]) head++;
  while (head + tail < shorter && a.at(-1 - tail) === b.at(-1 - tail)) tail++;
  const [removed, added] = [a.slice(head, a.length - tail), b.slice(head, b.length - tail)];
  if (removed.length + added.length > MAX_DIFFERING_LINES) return null;
  const middle = Diff.diffArrays(removed, added).flatMap((part) => {
    if (part.added) return linesOf('added', part.value);
    return linesOf(part.removed ? 'removed' : 'same', part.value);
  });
  return withoutDistantLines(
    [linesOf('same', a.slice(0, head)), middle, linesOf('same', a.slice(a.length - tail))].flat(),
  );
}
