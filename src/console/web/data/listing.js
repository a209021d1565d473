// Reads a page of a list that has only names, such as that of the users. Each row takes one call.
import { Failure, isFailure } from './api.js';

/**
 * A row has no details if it was deleted meanwhile, or if the user may not read it.
 * @template Details @typedef {{ name: string, details?: Details, error?: unknown }} ListRow
 */
/**
 * The next page begins at the name `next`.
 * @template Details
 * @typedef {{ rows: ListRow<Details>[], total: number, next?: string }} Listing
 */

export const LIST_ROWS = 100;

/** @param {unknown} error */
const concernsOneRow = (error) =>
  isFailure(error, 'denied') || (error instanceof Failure && error.message.endsWith('not found'));

/**
 * Yields the page after each call.
 * @template Details
 * @param {{ list: () => Promise<string[]>, read: (name: string) => Promise<Details> }} source
 * @param {string} from The page begins at this name.
 * @returns {AsyncGenerator<Listing<Details>>}
 */
export async function* readListing({ list, read }, from) {
  const all = await list();
  const names = all.filter((name) => name >= from).sort();
  /** @type {ListRow<Details>[]} */
  const rows = [];
  const page = () => ({ rows: [...rows], total: all.length, next: names.at(LIST_ROWS) });
  yield page();
  for (const name of names.slice(0, LIST_ROWS)) {
    try {
      rows.push({ name, details: await read(name) });
    } catch (error) {
      if (!concernsOneRow(error)) throw error;
      rows.push({ name, error });
    }
    yield page();
  }
}
