// Answers: who keeps the cluster busy, what is slow, and who deletes?
import { unescaped } from '../base/bytes.js';
import { h } from '../base/dom.js';
import * as format from '../base/format.js';
import { readActivity } from '../data/activity.js';
import { DELETION_COLUMNS, phaseLegend, rangeLink, SLOW_COLUMNS } from './records.js';
import {
  badge,
  button,
  card,
  heading,
  meter,
  notice,
  pendingCard,
  prefixLink,
  table,
} from './widgets.js';

/** @import { Content } from '../base/dom.js' */
/** @import { Sampled } from '../data/activity.js' */
/** @import { Certificate, Client, Watch } from '../data/pages.js' */
/** @import { Column } from './widgets.js' */

const REFRESH_MS = 3000;
const FIRST_ROWS = 8;

/** @param {Client} client */
const mostCalled = ({ methods }) =>
  Object.entries(methods)
    .sort(([, a], [, b]) => b - a)
    .at(0)?.[0];

/** A range counts for its first key, which is mostly a prefix. @param {{ key: string }} row */
const hotKeyLink = ({ key }) => (key.endsWith('/') ? prefixLink(unescaped(key)) : rangeLink(key));

/** @param {{ prefix: string, method: string, client: string }} row */
const busyPrefix = ({ prefix, method, client }) => [
  prefixLink(unescaped(prefix)),
  h('div.muted.small', `${method} by ${client}`),
];

/** @param {Client} client */
const busyShare = ({ per_second: rate }) => [
  format.percent(rate.busy_us / 1e6),
  meter(rate.busy_us / 1e6),
];

/** @param {Client} client */
const traffic = ({ per_second: rate }) =>
  `${format.bytes(rate.bytes_received + rate.bytes_sent)}/s`;

/** @param {Client} client */
const waiting = ({ per_second: rate }) => format.number(Math.round(rate.waited_us / 1e5) / 10);

/** @param {Watch} watch */
const watched = (watch) => [
  rangeLink(watch.key, watch.range_end),
  ' ',
  watch.stopped_reading && badge('Client stopped reading', 'problem'),
];

/** @param {Certificate} row */
function certificateHolder(row) {
  const cause = row.cause?.replaceAll('_', ' ');
  return [
    h('strong', row.name ? `${row.name}@${row.host}` : row.host),
    ' ',
    cause && badge(`Rejected: ${cause}`, 'problem'),
    row.fault && badge(row.is_revoked ? 'Revoked' : 'Could not connect again', 'problem'),
    row.has_older_ca && badge('Older CA', 'warning'),
  ];
}

/** @type {Column<Certificate>[]} */
const CERTIFICATE_COLUMNS = [
  ['Holder', certificateHolder, 'wide'],
  ['Port', ({ use }) => use, 'extra'],
  ['Issuer', ({ issuer }) => issuer],
  ['Expires', ({ expires }) => expires && format.moment(expires)],
  ['Connections', ({ connections }) => format.number(connections ?? 0), 'number.extra'],
];

/** @type {Column<Client>[]} */
const CLIENT_COLUMNS = [
  ['Client', ({ client }) => h('strong', client), 'wide'],
  ['Mostly', mostCalled, 'extra'],
  ['Requests', ({ per_second: rate }) => `${format.number(rate.requests)}/s`, 'number'],
  ['Traffic', traffic, 'number.extra'],
  ['Of a core', busyShare, 'number'],
  ['Waiting', waiting, 'number.extra'],
  ['Errors', ({ total }) => format.number(total.errors), 'number.extra'],
  ['Connections', ({ connections }) => format.number(connections), 'number.extra'],
];

/** @type {Column<Sampled>[]} */
const SAMPLED_COLUMNS = [
  ['Calls', ({ calls }) => `${format.number(calls)}/s`, 'number'],
  ['Traffic', ({ bytes }) => `${format.bytes(bytes)}/s`, 'number.extra'],
];

/** @type {Column<Watch>[]} */
const WATCH_COLUMNS = [
  ['Watch', watched, 'wide'],
  ['Client', ({ client }) => client, 'extra'],
  ['Revisions behind', (watch) => format.number(watch.revisions_behind), 'number'],
  ['Unsent', (watch) => format.bytes(watch.unsent_bytes), 'number.extra'],
];

const SAMPLING = 'One call in 32 is sampled, so a quiet cluster shows nothing here.';

/** An empty list shows this headline and this explanation. */
const WHEN_EMPTY = {
  Clients: ['No clients', 'Nobody has connected yet.'],
  Certificates: ['No certificates', 'Nobody has connected with one.'],
  'Busy prefixes': ['No calls sampled', SAMPLING],
  'Hot keys': ['No calls sampled', SAMPLING],
  'Slow requests': ['No slow requests', 'Requests that take over 100 ms appear here.'],
  'Lagging watches': ['No watch is behind', 'A watch appears here if its events pile up.'],
  Deletions: ['No deletions', 'A member remembers deletions only until it stops.'],
};

/** @type {import('./visit.js').View} */
export function activityView(visit) {
  const { cluster } = visit;
  const loading = visit.load(() => readActivity(cluster), { everyMs: REFRESH_MS });
  /** @type {Set<string>} */
  const expanded = new Set();

  /** @param {string} title @param {number} count */
  const expander = (title, count) =>
    button(expanded.has(title) ? 'Show fewer' : `Show ${count}`, () => {
      if (!expanded.delete(title)) expanded.add(title);
      visit.redraw();
    });

  /**
   * @template {{ member: string }} Row
   * @param {keyof typeof WHEN_EMPTY} title @param {Content} note
   * @param {Row[]} rows @param {Column<NoInfer<Row>>[]} columns
   */
  function list(title, note, rows, columns) {
    const [headline, explanation] = WHEN_EMPTY[title];
    if (rows.length === 0) return card({ title }, notice(headline, explanation));
    /** @type {Column<Row>[]} */
    const member = cluster.observed.length > 1 ? [['Member', (row) => row.member, 'extra']] : [];
    const shownRows = expanded.has(title) ? rows : rows.slice(0, FIRST_ROWS);
    const controls = rows.length > FIRST_ROWS && expander(title, rows.length);
    return card({ title, note, controls }, table(title, shownRows, [...columns, ...member]));
  }

  /** @param {Awaited<ReturnType<typeof readActivity>>} activity */
  function lists(activity) {
    const { gaps, clients, certificates, prefixes, keys } = activity;
    const { watchCount, watches, slow, deletions } = activity;
    const hints = gaps.map((gap) => h('p.hint', gap));
    const estimates = [
      list('Busy prefixes', 'Estimates', prefixes, [
        ['Prefix', busyPrefix, 'wide'],
        ...SAMPLED_COLUMNS,
      ]),
      list('Hot keys', 'Estimates', keys, [['Key', hotKeyLink, 'wide'], ...SAMPLED_COLUMNS]),
    ];
    return [
      h('div', hints),
      list('Clients', 'The busiest first', clients, CLIENT_COLUMNS),
      certificates.length > 0 &&
        list('Certificates', 'Of the last day', certificates, CERTIFICATE_COLUMNS),
      h('div.pair', estimates),
      list('Slow requests', phaseLegend(), slow, SLOW_COLUMNS),
      list('Lagging watches', `Of ${format.number(watchCount)} in all`, watches, WATCH_COLUMNS),
      list('Deletions', 'Also compactions, users and members', deletions, DELETION_COLUMNS),
    ];
  }

  const scope = cluster.isServedByMember ? 'on this member' : 'on all members';
  return () => [
    heading('Activity', `Who does what, ${scope}`),
    loading.value ? lists(loading.value) : pendingCard(loading),
  ];
}
