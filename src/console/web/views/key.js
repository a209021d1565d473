// Answers: what does a key hold, what did it hold before, and who deleted it?
import { h } from '../base/dom.js';
import * as format from '../base/format.js';
import { shellLine } from '../base/shell.js';
import { Failure, messageOf } from '../data/api.js';
import { range, timeToLive } from '../data/calls.js';
import { readFromAll } from '../data/cluster.js';
import { withOlderVersions } from '../data/key_history.js';
import { readRequests } from '../data/pages.js';
import { clientOf, newestFirst } from './records.js';
import { amendRoute, link } from './route.js';
import { readVersion, valueCard } from './value.js';
import {
  breadcrumbs,
  button,
  card,
  command,
  heading,
  notice,
  table,
  tile,
  whenLoaded,
} from './widgets.js';

/** @import { Content } from '../base/dom.js' */
/** @import { KeyValue } from '../data/calls.js' */
/** @import { Choices } from './value.js' */
/** @import { Visit } from './visit.js' */

/** @param {string} lease */
async function leaseText(lease) {
  try {
    const { remaining, granted } = await timeToLive(lease);
    return remaining < 0
      ? 'expired'
      : `${format.duration(remaining)} of ${format.duration(granted)} left`;
  } catch (error) {
    return messageOf(error);
  }
}

/** @param {Visit} visit @param {string} key @returns {() => Content} */
function deletionsCard(visit, key) {
  const loading = visit.load(() =>
    readFromAll(visit.cluster, (id) => readRequests('deleted', id, key)),
  );
  /** @param {NonNullable<typeof loading.value>} found */
  const draw = ({ pages, gaps }) => {
    const records = newestFirst(pages.flatMap(({ page }) => page.records));
    const since = format.moment(
      pages
        .map(({ page }) => page.since)
        .sort()
        .at(-1) ?? '',
    );
    const isPartial = visit.cluster.observed.length < visit.cluster.members.length;
    const hints = isPartial
      ? ['Other members keep their own lists; etcdctl console asks all.']
      : gaps;
    return [
      records.length === 0
        ? notice('None recorded', `The list is complete since ${since}.`)
        : table('Deletions', records, [
            [
              'By',
              (record) => [
                h('strong', {}, clientOf(record)),
                h('div.muted.small', {}, `${record.method} at ${format.moment(record.time)}`),
              ],
              'wide',
            ],
            [
              'Value',
              ({ revision }) =>
                revision &&
                h('a', { href: link('key', { key, revision: revision - 1 }) }, 'Before'),
            ],
          ]),
      hints.map((hint) => h('p.padded.muted.small', {}, hint)),
    ];
  };
  return () => card({ title: 'Deletions' }, whenLoaded(loading, draw));
}

/**
 * @param {Visit} visit @param {KeyValue} newest
 * @param {(version: KeyValue) => void} select @returns {(selected: KeyValue) => Content}
 */
function historyCard(visit, newest, select) {
  let loading = visit.load(() => withOlderVersions([newest]));
  /** @param {KeyValue} selected @param {NonNullable<typeof loading.value>} history */
  const draw = (selected, { versions, hasMore }) => {
    const showMore = () => {
      loading = Object.assign(
        visit.load(() => withOlderVersions(versions)),
        { value: loading.value },
      );
    };
    const isComplete = versions[versions.length - 1].version === 1;
    return [
      h(
        'ol.history',
        {},
        versions.map((kv) =>
          h(
            'li',
            {},
            h(
              'button',
              {
                type: 'button',
                'aria-pressed': kv.modified === selected.modified,
                onclick: () => select(kv),
              },
              `Version ${format.number(kv.version)}`,
              h('span.muted', {}, `revision ${format.number(kv.modified)}`),
            ),
          ),
        ),
      ),
      hasMore
        ? h('div.padded', {}, button('Show older versions', showMore))
        : !isComplete && h('p.padded.muted.small', {}, 'Older versions were compacted.'),
    ];
  };
  return (selected) =>
    card(
      { title: 'History' },
      whenLoaded(loading, (history) => draw(selected, history)),
    );
}

/** @param {Visit} visit @param {KeyValue} newest @param {() => Content} deletions @returns {() => Content} */
function keyDetails(visit, newest, deletions) {
  /** @type {Choices} */
  const choices = { tab: visit.params.tab };
  let selected = newest;
  let version = visit.load(() => readVersion(newest));
  let lease = visit.load(async () => newest.lease && leaseText(newest.lease));

  const select = (/** @type {KeyValue} */ kv) => {
    selected = kv;
    amendRoute({ revision: kv.modified });
    version = visit.load(async () =>
      readVersion((await range({ key: kv.key, revision: kv.modified })).kvs[0]),
    );
    lease = visit.load(async () => kv.lease && leaseText(kv.lease));
    visit.redraw();
  };
  const choose = (/** @type {Choices} */ change) => {
    Object.assign(choices, change);
    amendRoute({ tab: choices.tab });
    visit.redraw();
  };
  const history = historyCard(visit, newest, select);

  return () => [
    h(
      'dl.tiles',
      {},
      tile('Version', format.number(selected.version), 'writes since its creation'),
      tile('Changed', format.number(selected.modified), 'at this revision'),
      tile('Created', format.number(selected.created), 'at this revision'),
      tile(
        'Lease',
        selected.lease ? h('code', {}, selected.lease) : 'None',
        selected.lease ? lease.value : 'the key does not expire',
      ),
    ),
    h(
      'div.with-aside',
      {},
      h(
        'div',
        {},
        valueCard(version, choices, choose),
        command(shellLine('etcdctl', 'get', `--rev=${selected.modified}`, '--', selected.key)),
      ),
      h('div', {}, history(selected), deletions()),
    ),
  ];
}

/** @type {import('./visit.js').View} */
export function keyView(visit) {
  const { key = '' } = visit.params;
  const revision = Number.parseInt(visit.params.revision ?? '', 10) || 0;
  const deletions = deletionsCard(visit, key);
  const loading = visit.load(async () => {
    if (!key) throw new Failure('The URL names no key.', 'other');
    const [kv] = (await range({ key, revision })).kvs;
    if (kv) return keyDetails(visit, kv, deletions);
    return () =>
      h(
        'div.with-aside',
        {},
        h(
          'section.card',
          {},
          notice(
            'This key does not exist',
            h('a', { href: link('keys', { prefix: key }) }, 'List the keys that begin with it'),
          ),
        ),
        deletions(),
      );
  });
  return () => [
    heading(
      'Key',
      revision
        ? [
            `As of revision ${format.number(revision)}. `,
            h('a', { href: link('key', { key }) }, 'Open the newest'),
          ]
        : 'Its value and its history',
    ),
    breadcrumbs(key, (prefix) => link('keys', { prefix })),
    loading.value?.() ??
      h(
        'section.card',
        {},
        whenLoaded(loading, () => null),
      ),
  ];
}
