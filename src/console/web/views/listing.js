// The card of a list of leases, users or roles.
import { shown } from '../base/bytes.js';
import { h } from '../base/dom.js';
import * as format from '../base/format.js';
import { messageOf } from '../data/api.js';
import { LIST_ROWS, readListing } from '../data/listing.js';
import { currentRoute, link } from './route.js';
import { card, pendingCard, table, tableEnd } from './widgets.js';

/** @import { Content } from '../base/dom.js' */
/** @import { ListRow } from '../data/listing.js' */
/** @import { Column } from './widgets.js' */

/**
 * Starts to read the list, and returns the function that draws it.
 * @template Details
 * @param {import('./visit.js').Visit} visit
 * @param {{ title: string, whenEmpty: () => Content,
 *   list: () => Promise<string[]>, read: (name: string) => Promise<Details>,
 *   name: Column<string>, columns: Column<NoInfer<Details>>[] }} kind
 */
export function listingCard(visit, kind) {
  const { from = '' } = visit.params;
  const loading = visit.follow(readListing(kind, from));
  const [nameTitle, nameCell, nameKinds] = kind.name;
  /** @type {Column<ListRow<Details>>[]} */
  const columns = kind.columns.map(([title, cell, kinds], at) => [
    title,
    ({ details, error }) =>
      details ? cell(details) : at === 0 && h('span.muted', messageOf(error)),
    kinds,
  ]);
  columns.unshift([nameTitle, ({ name }) => nameCell(name), nameKinds]);

  return () => {
    if (!loading.value) return pendingCard(loading);
    const { rows, total, next } = loading.value;
    if (total === 0) return card({ title: kind.title }, kind.whenEmpty());
    const href = link(currentRoute().view, { from: next });
    return card(
      {
        title: kind.title,
        note: `${format.number(total)} in all${from && `, here from ${shown(from)} on`}`,
      },
      table(kind.title, rows, columns),
      tableEnd(loading, next && h('a.more', { href }, `Next ${LIST_ROWS} rows`)),
    );
  };
}
