// The card of a key that says who changed or deleted it.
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

const MAX_ROWS = 10;

/** @param {Cluster} cluster @param {string} key */
async function readChanges(cluster, key) {
  const { pages, gaps } = await readFromAll(cluster, (id) => readRequests('changed', id, key));
  const starts = pages.map(({ page }) => page.since).sort();
  const isPartial = cluster.isServedByMember && cluster.members.length > 1;
  const records = newestFirst(pages.flatMap(({ page }) => page.records));
  const period =
    records.length > MAX_ROWS
      ? 'etcdctl requests --changed lists older changes.'
      : `The list is complete since ${format.moment(starts[starts.length - 1])}.`;
  return {
    records: records.slice(0, MAX_ROWS),
    hints: [
      period,
      ...(isPartial ? ['Other members keep their own lists; etcdctl console asks all.'] : gaps),
    ],
  };
}

/** @param {RequestRecord} record */
const causeOf = (record) => [
  h('strong', clientOf(record)),
  h('div.muted.small', `${record.method} at ${format.moment(record.time)}`),
  record.error && h('div.muted.small', `It may not have taken effect: ${record.error}`),
  record.key_unconfirmed && h('div.muted.small', 'It may have changed only other keys.'),
];

/** @param {string} key @param {RequestRecord} record */
function valueLink(key, { revision, deleted }) {
  if (!revision) return undefined;
  const href = link('key', { key, revision: deleted ? revision - 1 : revision });
  return h('a', { href }, deleted ? 'Before' : 'After');
}

/** @param {string} key @param {Awaited<ReturnType<typeof readChanges>>} changes */
function changesList(key, { records, hints }) {
  const list = table('Changed by', records, [
    ['By', causeOf, 'wide'],
    ['Value', (record) => valueLink(key, record), 'number'],
  ]);
  const none = notice(
    'None recorded',
    'Without a request log, members remember only recent changes.',
  );
  return [records.length > 0 ? list : none, hints.map((hint) => h('p.padded.muted.small', hint))];
}

/** @param {import('./visit.js').Visit} visit @param {string} key */
export function changesCard(visit, key) {
  const loading = visit.load(() => readChanges(visit.cluster, key));
  const body = () =>
    isFailure(loading.error, 'denied')
      ? h('p.padded.muted', 'Only the role root may see who has changed a key.')
      : whenLoaded(loading, (changes) => changesList(key, changes));
  return () => card({ title: 'Changed by' }, body());
}
