// The card of a key that says who deleted it.
import { h } from '../base/dom.js';
import * as format from '../base/format.js';
import { isFailure } from '../data/api.js';
import { readFromAll } from '../data/cluster.js';
import { newestFirst, readRequests } from '../data/pages.js';
import { clientOf } from './records.js';
import { link } from './route.js';
import { card, notice, table, whenLoaded } from './widgets.js';

/** @import { Cluster } from '../data/cluster.js' */
/** @import { RequestRecord } from '../data/pages.js' */

/** @param {Cluster} cluster @param {string} key */
async function readDeletions(cluster, key) {
  const { pages, gaps } = await readFromAll(cluster, (id) => readRequests('deleted', id, key));
  const starts = pages.map(({ page }) => page.since).sort();
  const isPartial = cluster.isServedByMember && cluster.members.length > 1;
  return {
    records: newestFirst(pages.flatMap(({ page }) => page.records)),
    since: starts[starts.length - 1],
    hints: isPartial ? ['Other members keep their own lists; etcdctl console asks all.'] : gaps,
  };
}

/** @param {RequestRecord} record */
const causeOf = (record) => [
  h('strong', clientOf(record)),
  h('div.muted.small', `${record.method} at ${format.moment(record.time)}`),
  record.error && h('div.muted.small', `It may not have taken effect: ${record.error}`),
];

/** @param {string} key @param {RequestRecord} record */
const lastValueLink = (key, { revision }) =>
  revision && h('a', { href: link('key', { key, revision: revision - 1 }) }, 'Before');

/** @param {string} key @param {Awaited<ReturnType<typeof readDeletions>>} deletions */
function deletionsList(key, { records, since, hints }) {
  const list = table('Deletions', records, [
    ['By', causeOf, 'wide'],
    ['Value', (record) => lastValueLink(key, record), 'number'],
  ]);
  const none = notice('None recorded', `The list is complete since ${format.moment(since)}.`);
  return [records.length > 0 ? list : none, hints.map((hint) => h('p.padded.muted.small', hint))];
}

/** @param {import('./visit.js').Visit} visit @param {string} key */
export function deletionsCard(visit, key) {
  const loading = visit.load(() => readDeletions(visit.cluster, key));
  const body = () =>
    isFailure(loading.error, 'denied')
      ? h('p.padded.muted', 'Only the role root may see who has deleted a key.')
      : whenLoaded(loading, (deletions) => deletionsList(key, deletions));
  return () => card({ title: 'Deletions' }, body());
}
