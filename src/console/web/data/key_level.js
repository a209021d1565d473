// Lists one level of the key space. It reads only names, and jumps over the keys in a folder, so a
// page takes at most one call for each row and one more, however many keys there are.
import { NO_END, prefixEnd } from '../base/bytes.js';
import { range } from './calls.js';

/** @import { Bytes } from '../base/bytes.js' */
/** @import { KeyValue } from './calls.js' */
/**
 * A row without `kv` is a folder: all keys that begin with `path`, which ends with a slash.
 * A selection with `at` shows the past, also behind its links.
 * @typedef {{ path: Bytes, keys: number, kv?: KeyValue }} Row
 * @typedef {{ prefix: Bytes, from?: Bytes, to?: Bytes, revision?: number, at?: number }} Selection
 * @typedef {{ row: Row, first: Bytes, remaining: number }} Found
 */
/**
 * `total` counts the keys from the first row on, and the next page begins at `next`.
 * @typedef {{ rows: Row[], revision: number, total: number, next?: Bytes }} Level
 */

export const PAGE_ROWS = 200;
const MAX_BATCH = 64;

/** @param {Selection} selection */
export function boundsOf({ prefix, from = '', to = NO_END }) {
  const ends = [prefixEnd(prefix), to].filter((end) => end !== NO_END).sort();
  return { start: from > prefix ? from : prefix, end: ends.at(0) ?? NO_END };
}

/** @param {Bytes} prefix @param {KeyValue} kv @returns {Row} */
function rowOf(prefix, kv) {
  const slash = kv.key.indexOf('/', prefix.length);
  return slash < 0 ? { path: kv.key, keys: 1, kv } : { path: kv.key.slice(0, slash + 1), keys: 0 };
}

/**
 * Each response counts the keys that remain in the range. So the size of a row is the difference
 * between the keys that remain at its start and at the start of the next row.
 * @param {Found[]} found @param {number} known So many rows have a successor, or are the last.
 * @param {number} revision @returns {Level}
 */
function levelOf(found, known, revision) {
  const rows = found
    .slice(0, Math.min(known, PAGE_ROWS))
    .map(({ row, remaining }, at) => ({
      ...row,
      keys: remaining - (found.at(at + 1)?.remaining ?? 0),
    }));
  return { rows, revision, total: found.at(0)?.remaining ?? 0, next: found.at(PAGE_ROWS)?.first };
}

/**
 * Yields the rows that it knows after each call.
 * @param {Selection} selection @returns {AsyncGenerator<Level>}
 */
export async function* listLevel(selection) {
  const { start, end } = boundsOf(selection);
  let revision = selection.at || (selection.revision ?? 0);
  /** @type {Found[]} */
  const found = [];
  for (let key = start, limit = 1; found.length <= PAGE_ROWS && (end === NO_END || key < end);) {
    const batch = await range({ key, end, limit, revision, keysOnly: true });
    revision = batch.revision;
    const rowsBefore = found.length;
    batch.kvs.forEach((kv, at) => {
      const row = rowOf(selection.prefix, kv);
      if (row.path === found.at(-1)?.row.path) return;
      found.push({ row, first: kv.key, remaining: batch.count - at });
    });
    if (batch.count <= batch.kvs.length) break;
    yield levelOf(found, found.length - 1, revision);
    const last = found[found.length - 1].row;
    key = last.kv ? `${last.path}\0` : prefixEnd(last.path);
    // The batches grow only while they bring new rows, rather than more keys of one folder.
    limit = Math.min(2 * (found.length - rowsBefore), MAX_BATCH);
  }
  yield levelOf(found, found.length, revision);
}
