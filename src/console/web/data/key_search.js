// Finds keys by a part of their name. etcd has no such request, so this reads the names in batches,
// each at the newest revision. It reads no values, and stops at a bound.
import { range } from './calls.js';
import { boundsOf, PAGE_ROWS } from './key_level.js';

/** @import { Bytes } from '../base/bytes.js' */
/** @import { KeyValue } from './calls.js' */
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

/** Returns where the part begins in the key, or -1. @param {Bytes} key @param {Bytes} part */
export const placeOf = (key, part) => folded(key).indexOf(folded(part));

/** Long names make the next batch smaller. @param {KeyValue[]} kvs */
function nextLimit(kvs) {
  const bytes = kvs.reduce((sum, { key }) => sum + key.length, 0);
  return Math.min(MAX_BATCH, Math.ceil((BATCH_BYTES * kvs.length) / bytes));
}

/**
 * Yields all that it has found after each call.
 * @param {import('./key_level.js').Selection} selection @param {Bytes} part
 * @returns {AsyncGenerator<Search>}
 */
export async function* searchKeys(selection, part) {
  const { start, end } = boundsOf(selection);
  /** @type {KeyValue[]} */
  const matches = [];
  for (let key = start, limit = FIRST_BATCH, searched = 0; ;) {
    const { kvs, count } = await range({ key, end, limit, keysOnly: true });
    const total = searched + count;
    for (const kv of kvs) {
      if (matches.length === PAGE_ROWS) break;
      if (placeOf(kv.key, part) >= 0) matches.push(kv);
      key = `${kv.key}\0`;
      searched++;
    }
    const isComplete = searched >= total || kvs.length === 0;
    yield { matches: [...matches], searched, total, next: isComplete ? undefined : key };
    if (isComplete || matches.length === PAGE_ROWS || searched >= MAX_SEARCHED) return;
    limit = Math.min(nextLimit(kvs), MAX_SEARCHED - searched);
  }
}
