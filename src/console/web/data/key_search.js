// Finds keys by a part of their name. etcd has no such request, so this reads the names in batches,
// each at the newest revision. It reads no values, and stops at a bound.
import { NO_END, toText, unescaped } from '../base/bytes.js';
import { range } from './calls.js';
import { boundsOf, PAGE_ROWS } from './key_level.js';

/** @import { Bytes } from '../base/bytes.js' */
/** @import { Grant, KeyValue } from './calls.js' */
/**
 * `total` counts the keys from the search's start on. If some are unread, they begin at `next`.
 * @typedef {{ matches: KeyValue[], searched: number, total: number, next?: Bytes }} Search
 */

const MAX_SEARCHED = 100_000;
const FIRST_BATCH = 100;
const MAX_BATCH = 5000;
const BATCH_BYTES = 500_000;

/** Only ASCII has a case here, because other bytes are parts of characters. @param {Bytes} bytes */
const folded = (bytes) => bytes.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());

/**
 * Returns where the part is in the key. A backslash may stand for itself, or begin an escape.
 * @param {Bytes} key @param {Bytes} part
 */
export function placeOf(key, part) {
  for (const wanted of part.includes('\\') ? [part, unescaped(toText(part))] : [part]) {
    const start = folded(key).indexOf(folded(wanted));
    if (start >= 0) return { start, end: start + wanted.length };
  }
  return undefined;
}

/**
 * Returns the parts of the selection that the grants cover, in order and without overlaps.
 * @param {import('./key_level.js').Selection} selection @param {Grant[]} grants
 */
function readableBounds(selection, grants) {
  const whole = boundsOf(selection);
  const bounds = [];
  let from = whole.start;
  for (const { key, end } of grants.toSorted((a, b) => (a.key < b.key ? -1 : 1))) {
    const start = key > from ? key : from;
    const ends = [end || `${key}\0`, whole.end].filter((one) => one !== NO_END);
    const first = ends.sort().at(0) ?? NO_END;
    if (first !== NO_END && first <= start) continue;
    bounds.push({ start, end: first });
    if (first === NO_END) break;
    from = first;
  }
  return bounds;
}

/** Long names make the next batch smaller. @param {KeyValue[]} kvs */
function nextLimit(kvs) {
  const bytes = kvs.reduce((sum, { key }) => sum + key.length, 0);
  return Math.min(MAX_BATCH, Math.ceil((BATCH_BYTES * kvs.length) / bytes));
}

/**
 * Stops when a page is full, and returns how many keys it has searched.
 * @param {KeyValue[]} matches @param {KeyValue[]} kvs @param {Bytes} part
 */
function addMatches(matches, kvs, part) {
  let taken = 0;
  for (; taken < kvs.length && matches.length < PAGE_ROWS; taken++)
    if (placeOf(kvs[taken].key, part)) matches.push(kvs[taken]);
  return taken;
}

/**
 * Yields all that it has found after each call.
 * @param {import('./key_level.js').Selection} selection @param {Bytes} part
 * @param {Grant[]} [grants] If they are given, only their keys are searched.
 * @returns {AsyncGenerator<Search>}
 */
export async function* searchKeys(selection, part, grants) {
  const bounds = grants ? readableBounds(selection, grants) : [boundsOf(selection)];
  const read = (/** @type {{ key: Bytes, end: Bytes, limit: number }} */ batch) =>
    range({ ...batch, revision: selection.at, keysOnly: true });
  const laterCounts = [];
  for (const { start: key, end } of bounds.slice(1))
    laterCounts.push((await read({ key, end, limit: 1 })).count);
  /** @type {KeyValue[]} */
  const matches = [];
  let searched = 0;
  if (bounds.length === 0) yield { matches, searched, total: 0 };
  for (const [at, { start, end }] of bounds.entries()) {
    const later = laterCounts.slice(at).reduce((sum, count) => sum + count, 0);
    for (let key = start, limit = FIRST_BATCH, isDone = false; !isDone;) {
      const { kvs, count } = await read({ key, end, limit });
      const total = searched + count + later;
      const taken = addMatches(matches, kvs, part);
      searched += taken;
      if (taken > 0) key = `${kvs[taken - 1].key}\0`;
      isDone = searched + later >= total || kvs.length === 0;
      const next = isDone && later === 0 ? undefined : key;
      yield { matches: [...matches], searched, total, next };
      if (next === undefined || matches.length === PAGE_ROWS || searched >= MAX_SEARCHED) return;
      if (!isDone) limit = Math.min(nextLimit(kvs), MAX_SEARCHED - searched);
    }
  }
}
