// Answers: which keys and folders are there below a prefix?
import { folderOf, NO_END, prefixEnd, shown, unescaped } from '../base/bytes.js';
import { h, withFields } from '../base/dom.js';
import * as format from '../base/format.js';
import { isFailure } from '../data/api.js';
import { readGrants } from '../data/calls.js';
import { listLevel, PAGE_ROWS } from '../data/key_level.js';
import { link } from './route.js';
import {
  breadcrumbs,
  card,
  command,
  heading,
  keyLink,
  notice,
  pendingCard,
  table,
} from './widgets.js';

/** @import { Grant } from '../data/calls.js' */
/** @import { Row, Selection } from '../data/key_level.js' */

/** @type {import('./widgets.js').Column<Row>[]} */
const KEY_COLUMNS = [
  ['Version', ({ kv }) => kv && format.number(kv.version), 'number'],
  ['Mod revision', ({ kv }) => kv && format.number(kv.modified), 'number.extra'],
];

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
    h('strong', 'The cluster has no keys yet'),
    h('p', 'Write the first one:'),
    command('etcdctl put /greeting hello'),
  );
}

/** @param {Selection} selection @param {Row} row */
function nameCell({ prefix, from, to }, { path, kv }) {
  const name = shown(path.slice(folderOf(prefix).length) || path);
  if (kv) return h('a.key.leaf', { href: link('key', { key: path }) }, name);
  // A user's range still applies inside a folder, but the start of a later page does not.
  return h('a.key.folder', { href: link('keys', { prefix: path, from: to && from, to }) }, name);
}

/** @param {Selection} selection @param {Awaited<ReturnType<typeof listLevel>>} level */
function levelCard(selection, { rows, revision, total, next }) {
  const keyCount = format.count(total, 'key') + (selection.from ? ' from here on' : '');
  const head = { title: 'Contents', note: `${keyCount}, at revision ${format.number(revision)}` };
  if (rows.length === 0) return card(head, noKeys(selection));
  const hasKeys = rows.some(({ kv }) => kv);
  const list = table('Keys', rows, [
    ['Name', (row) => nameCell(selection, row), 'wide'],
    ['Contains', ({ kv, keys }) => !kv && format.count(keys, 'key'), 'number'],
    ...(hasKeys ? KEY_COLUMNS : []),
  ]);
  const href = link('keys', { ...selection, from: next, revision });
  return card(head, list, next && h('a.more', { href }, `Next ${PAGE_ROWS} rows`));
}

/** @param {string} prefix */
function prefixForm(prefix) {
  const onsubmit = withFields((fields) => {
    location.hash = link('keys', { prefix: unescaped(fields.prefix) });
  });
  const labels = { 'aria-label': 'Prefix', placeholder: 'Prefix' };
  const input = h('input', { name: 'prefix', value: shown(prefix), spellcheck: false, ...labels });
  return h('form.search', { role: 'search', onsubmit }, input, h('button', 'Go'));
}

/** @type {import('./visit.js').View} */
export function keysView(visit) {
  const { prefix = '', from, to, revision } = visit.params;
  const selection = { prefix, from, to, revision: Number.parseInt(revision ?? '', 10) || 0 };
  const loading = visit.load(async () => {
    try {
      const level = await listLevel(selection);
      return () => levelCard(selection, level);
    } catch (error) {
      if (!isFailure(error, 'denied') || !visit.cluster.user) throw error;
      const grants = await readGrants(visit.cluster.user);
      return () => h('section.card', grantsList(grants));
    }
  });
  return () => [
    heading('Keys', 'One level at a time', prefixForm(prefix)),
    breadcrumbs(prefix, (folder) => link('keys', { prefix: folder })),
    loading.value?.() ?? pendingCard(loading),
  ];
}
