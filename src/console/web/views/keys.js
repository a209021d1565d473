// Answers: which keys and folders are there below a prefix?
import { folderOf, NO_END, prefixEnd, shown, unescaped } from '../base/bytes.js';
import { h, withFields } from '../base/dom.js';
import * as format from '../base/format.js';
import { isFailure } from '../data/api.js';
import { readGrants } from '../data/calls.js';
import { listLevel, PAGE_ROWS } from '../data/key_level.js';
import { link } from './route.js';
import {
  badge,
  breadcrumbs,
  card,
  command,
  heading,
  keyLink,
  notice,
  table,
  whenLoaded,
} from './widgets.js';

/** @import { Grant } from '../data/calls.js' */
/** @import { Row, Selection } from '../data/key_level.js' */

/** @param {Grant} grant */
function grantLink({ key, end }) {
  if (!end) return keyLink(key);
  const from = key === '\0' ? '' : key;
  if (end === prefixEnd(from))
    return h('a.key', { href: link('keys', { prefix: from }) }, `${shown(from)}*`);
  return h(
    'a.key',
    { href: link('keys', { from, to: end }) },
    `${shown(from)} to ${end === NO_END ? 'the end' : shown(end)}`,
  );
}

/** @param {Grant[]} grants */
function grantsList(grants) {
  if (grants.length === 0) {
    return notice(
      'Your roles may not read any key',
      'An administrator can allow it with etcdctl role grant-permission.',
    );
  }
  return table('Readable keys', grants, [
    ['Your roles may read only these keys', grantLink, 'wide'],
  ]);
}

/** @param {Selection} selection */
function noKeys({ prefix, from }) {
  if (prefix || from) return notice('No keys begin with this prefix', 'Try a shorter one.');
  return h(
    'div.notice',
    {},
    h('strong', {}, 'The cluster has no keys yet'),
    h('p', {}, 'Write the first one:'),
    command('etcdctl put /greeting hello'),
  );
}

/** @param {Selection} selection @param {Row[]} rows */
function rowsTable({ prefix, from, to }, rows) {
  // A user's range still applies inside a folder, but the start of a later page does not.
  const folderLink = (/** @type {string} */ path) =>
    link('keys', { prefix: path, from: to && from, to });
  const nameOf = (/** @type {Row} */ { path }) =>
    shown(path.slice(folderOf(prefix).length) || path);
  return table('Keys', rows, [
    [
      'Name',
      (row) => [
        row.kv
          ? h('a.key.leaf', { href: link('key', { key: row.path }) }, nameOf(row))
          : h('a.key.folder', { href: folderLink(row.path) }, nameOf(row)),
        ' ',
        row.kv?.lease && badge('Lease'),
      ],
      'wide',
    ],
    ['Contains', ({ kv, keys }) => !kv && format.count(keys, 'key'), 'number'],
    ['Version', ({ kv }) => kv && format.number(kv.version), 'number'],
    ['Changed at revision', ({ kv }) => kv && format.number(kv.modified), 'number.extra'],
  ]);
}

/** @param {Selection} selection @param {Awaited<ReturnType<typeof listLevel>>} level */
function levelCard(selection, { rows, revision, total, next }) {
  const note =
    `${format.count(total, 'key')}${selection.from ? ' from here on' : ''}, ` +
    `at revision ${format.number(revision)}`;
  const nextPage =
    next &&
    h(
      'a.more',
      { href: link('keys', { ...selection, from: next, revision }) },
      `Next ${PAGE_ROWS} rows`,
    );
  return card(
    { title: 'Contents', note },
    rows.length > 0 ? rowsTable(selection, rows) : noKeys(selection),
    nextPage,
  );
}

/** @type {import('./visit.js').View} */
export function keysView(visit) {
  const { prefix = '', from, to, revision } = visit.params;
  const selection = { prefix, from, to, revision: Number.parseInt(revision ?? '', 10) || 0 };
  const loading = visit.load(async () => {
    try {
      return { level: await listLevel(selection) };
    } catch (error) {
      if (!isFailure(error, 'denied') || !visit.cluster.user) throw error;
      return { grants: await readGrants(visit.cluster.user) };
    }
  });
  const onsubmit = withFields((fields) => {
    location.hash = link('keys', { prefix: unescaped(fields.prefix) });
  });
  return () => [
    heading(
      'Keys',
      'One level at a time',
      h(
        'form.search',
        { role: 'search', onsubmit },
        h('input', {
          name: 'prefix',
          value: shown(prefix),
          'aria-label': 'Prefix',
          placeholder: 'Prefix',
          spellcheck: false,
        }),
        h('button', {}, 'Go'),
      ),
    ),
    breadcrumbs(prefix, (folder) => link('keys', { prefix: folder })),
    loading.value?.level
      ? levelCard(selection, loading.value.level)
      : h(
          'section.card',
          {},
          whenLoaded(loading, ({ grants = [] }) => grantsList(grants)),
        ),
  ];
}
