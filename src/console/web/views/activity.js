// Answers: who keeps the cluster busy, what is slow, and who deletes?
import { unescaped } from '../base/bytes.js';
import { h } from '../base/dom.js';
import * as format from '../base/format.js';
import { readFromAll } from '../data/cluster.js';
import { readClients, readRequests, readWatches } from '../data/pages.js';
import { DELETION_COLUMNS, newestFirst, phaseLegend, rangeLink, SLOW_COLUMNS } from './records.js';
import {
  badge,
  button,
  card,
  heading,
  meter,
  notice,
  prefixLink,
  table,
  whenLoaded,
} from './widgets.js';

/** @import { Content } from '../base/dom.js' */
/** @import { Cluster } from '../data/cluster.js' */
/** @import { Client, Watch } from '../data/pages.js' */
/** @import { Column } from './widgets.js' */
/** @typedef {{ calls: number, bytes: number, seconds: number }} Sampled */

const REFRESH_MS = 3000;
const FIRST_ROWS = 8;

/** @param {Client} client */
const loadOf = ({ per_second: rate }) => rate.busy_us + rate.waited_us;

/** A row that moves many bytes ranks with one that has many calls. @param {Sampled} row */
const weightOf = ({ calls, bytes, seconds }) => (calls + bytes / 16_384) / seconds;

/** Joins the lists of all members, and names the member in each row. @param {Cluster} cluster */
async function readActivity(cluster) {
  const { pages, gaps } = await readFromAll(cluster, async (id) => {
    const [usage, watching, slow, deleted] = await Promise.all([
      readClients(id),
      readWatches(id),
      readRequests('slow', id),
      readRequests('deleted', id),
    ]);
    return { usage, watching, slow, deleted };
  });
  /** @template Row @param {(page: typeof pages[number]['page']) => Row[]} rowsOf */
  const joined = (rowsOf) =>
    pages.flatMap(({ member, page }) =>
      rowsOf(page).map((row) => ({
        ...row,
        member: member.name,
        seconds: page.usage.sampled_ms / 1000,
      })),
    );
  return {
    gaps,
    clients: joined(({ usage }) => usage.clients).sort((a, b) => loadOf(b) - loadOf(a)),
    prefixes: joined(({ usage }) => usage.prefixes).sort((a, b) => weightOf(b) - weightOf(a)),
    keys: joined(({ usage }) => usage.keys).sort((a, b) => weightOf(b) - weightOf(a)),
    watchCount: pages.reduce((sum, { page }) => sum + page.watching.count, 0),
    watches: joined(({ watching }) => watching.watches)
      .filter((watch) => watch.revisions_behind > 0 || watch.stopped_reading)
      .sort((a, b) => b.revisions_behind - a.revisions_behind),
    slow: newestFirst(joined(({ slow }) => slow.records)),
    deletions: newestFirst(joined(({ deleted }) => deleted.records)),
  };
}

/** @param {Client} client */
const mostCalled = ({ methods }) =>
  Object.entries(methods)
    .sort(([, a], [, b]) => b - a)
    .at(0)?.[0];

/** @type {Column<Client>[]} */
const CLIENT_COLUMNS = [
  ['Client', ({ client }) => h('strong', {}, client), 'wide'],
  ['Mostly', mostCalled, 'extra'],
  ['Requests', ({ per_second: rate }) => `${format.number(rate.requests)}/s`, 'number'],
  [
    'Traffic',
    ({ per_second: rate }) => `${format.bytes(rate.bytes_received + rate.bytes_sent)}/s`,
    'number.extra',
  ],
  [
    'Of a core',
    ({ per_second: rate }) => [format.percent(rate.busy_us / 1e6), meter(rate.busy_us / 1e6)],
    'number',
  ],
  [
    'Waiting',
    ({ per_second: rate }) => format.number(Math.round(rate.waited_us / 1e5) / 10),
    'number.extra',
  ],
  ['Errors', ({ total }) => format.number(total.errors), 'number.extra'],
  ['Connections', ({ connections }) => format.number(connections), 'number.extra'],
];

/** @type {Column<Sampled>[]} */
const SAMPLED_COLUMNS = [
  ['Calls', ({ calls, seconds }) => `${format.number(calls / seconds)}/s`, 'number'],
  ['Traffic', ({ bytes, seconds }) => `${format.bytes(bytes / seconds)}/s`, 'number.extra'],
];

/** @type {Column<Watch>[]} */
const WATCH_COLUMNS = [
  [
    'Watch',
    (watch) => [
      rangeLink(watch.key, watch.range_end),
      ' ',
      watch.stopped_reading && badge('Client stopped reading', 'problem'),
    ],
    'wide',
  ],
  ['Client', ({ client }) => client, 'extra'],
  ['Revisions behind', (watch) => format.number(watch.revisions_behind), 'number'],
  ['Unsent', (watch) => format.bytes(watch.unsent_bytes), 'number.extra'],
];

/** @type {import('./visit.js').View} */
export function activityView(visit) {
  const { cluster } = visit;
  const loading = visit.load(() => readActivity(cluster), { everyMs: REFRESH_MS });
  /** @type {Set<string>} */
  const expanded = new Set();

  /**
   * @template {{ member: string }} Row
   * @param {{ title: string, note: Content, empty: [string, string] }} texts
   * @param {Row[]} rows @param {Column<NoInfer<Row>>[]} columns
   */
  function list({ title, note, empty }, rows, columns) {
    if (rows.length === 0) return card({ title }, notice(...empty));
    const isWhole = expanded.has(title);
    const toggle = () => {
      if (!expanded.delete(title)) expanded.add(title);
      visit.redraw();
    };
    const controls =
      rows.length > FIRST_ROWS && button(isWhole ? 'Show fewer' : `Show ${rows.length}`, toggle);
    /** @type {Column<Row>[]} */
    const member = cluster.observed.length > 1 ? [['Member', (row) => row.member, 'extra']] : [];
    return card(
      { title, note, controls },
      table(title, isWhole ? rows : rows.slice(0, FIRST_ROWS), [...columns, ...member]),
    );
  }

  /** @type {[string, string]} */
  const noSamples = [
    'No calls sampled',
    'One call in 32 is sampled, so a quiet cluster shows nothing here.',
  ];
  /** @param {Awaited<ReturnType<typeof readActivity>>} activity */
  const draw = ({ gaps, clients, prefixes, keys, watchCount, watches, slow, deletions }) => [
    h(
      'div',
      {},
      gaps.map((gap) => h('p.hint', {}, gap)),
    ),
    list(
      {
        title: 'Clients',
        note: 'The busiest first',
        empty: ['No clients', 'Nobody has connected yet.'],
      },
      clients,
      CLIENT_COLUMNS,
    ),
    h(
      'div.pair',
      {},
      list({ title: 'Busy prefixes', note: 'Estimates', empty: noSamples }, prefixes, [
        [
          'Prefix',
          (row) => [
            prefixLink(unescaped(row.prefix)),
            h('div.muted.small', {}, `${row.method} by ${row.client}`),
          ],
          'wide',
        ],
        ...SAMPLED_COLUMNS,
      ]),
      list({ title: 'Hot keys', note: 'Estimates', empty: noSamples }, keys, [
        ['Key', ({ key }) => rangeLink(key), 'wide'],
        ...SAMPLED_COLUMNS,
      ]),
    ),
    list(
      {
        title: 'Slow requests',
        note: phaseLegend(),
        empty: [
          'No slow requests',
          'Requests that take over 100 ms appear here, with their phases.',
        ],
      },
      slow,
      SLOW_COLUMNS,
    ),
    list(
      {
        title: 'Lagging watches',
        note: `Of ${format.number(watchCount)}`,
        empty: ['No watch is behind', `Open watches: ${format.number(watchCount)}.`],
      },
      watches,
      WATCH_COLUMNS,
    ),
    list(
      {
        title: 'Deletions',
        note: 'Also compactions, and changes of users and members',
        empty: ['No deletions', 'A member remembers deletions only until it stops.'],
      },
      deletions,
      DELETION_COLUMNS,
    ),
  ];

  return () => [
    heading(
      'Activity',
      `Who does what, ${cluster.isServedByMember ? 'on this member' : 'on all members'}`,
    ),
    loading.value ? draw(loading.value) : h('section.card', {}, whenLoaded(loading, draw)),
  ];
}
