// Compares two texts line by line, with the library in lib/diff.js.

const MAX_DIFF_MS = 2000;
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
 * The library's time grows with the square of the changes, and Debian 12's version has no limit.
 * @param {string[]} before @param {string[]} after
 */
function changesInTime(before, after) {
  const deadline = performance.now() + MAX_DIFF_MS;
  const timeout = new Error('the comparison takes too long');
  let comparisons = 0;
  const comparator = (/** @type {string} */ a, /** @type {string} */ b) => {
    if (++comparisons % 1024 === 0 && performance.now() > deadline) throw timeout;
    return a === b;
  };
  try {
    return Diff.diffArrays(before, after, { comparator });
  } catch (error) {
    if (error !== timeout) throw error;
    return null;
  }
}

/**
 * Returns null if there are too many changes. A carriage return shows only if the line ends differ.
 * @param {string} before @param {string} after
 */
export function lineDiff(before, after) {
  const lineEnd = /(?<!\r)\n/.test(`${before} ${after}`) ? '\n' : '\r\n';
  const [a, b] = [before.split(lineEnd), after.split(lineEnd)];
  const shorter = Math.min(a.length, b.length);
  let head = 0;
  let tail = 0;
  while (head < shorter && a[head] === b[head]) head++;
  while (head + tail < shorter && a.at(-1 - tail) === b.at(-1 - tail)) tail++;
  const [removed, added] = [a.slice(head, a.length - tail), b.slice(head, b.length - tail)];
  const changes = changesInTime(removed, added);
  if (!changes) return null;
  const middle = changes.flatMap((part) => {
    if (part.added) return linesOf('added', part.value);
    return linesOf(part.removed ? 'removed' : 'same', part.value);
  });
  return withoutDistantLines(
    [linesOf('same', a.slice(0, head)), middle, linesOf('same', a.slice(a.length - tail))].flat(),
  );
}
