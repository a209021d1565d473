// Answers: which keys and folders are there below a prefix?
import { folderOf, shown, unescaped } from '../base/bytes.js';
import { h, withFields } from '../base/dom.js';
import * as format from '../base/format.js';
import { isFailure } from '../data/api.js';
import { readGrants } from '../data/calls.js';
import { listLevel, PAGE_ROWS } from '../data/key_level.js';
import { searchKeys } from '../data/key_search.js';
import { searchCard } from './key_search.js';
import { link } from './route.js';
import {
  breadcrumbs,
  card,
  command,
  grantLink,
  heading,
  notice,
  pendingCard,
  table,
  tableEnd,
} from './widgets.js';

/** @import { Grant } from '../data/calls.js' */
/** @import { Level, Row, Selection } from '../data/key_level.js' */
/** @import { Following, Visit } from './visit.js' */

/** @type {import('./widgets.js').Column<Row>[]} */
const KEY_COLUMNS = [
  ['Version', ({ kv }) => kv && format.number(kv.version), 'number'],
  ['Mod revision', ({ kv }) => kv && format.number(kv.modified), 'number.extra'],
];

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

/** @param {Selection} selection @param {Following<Level>} loading @param {Level} level */
function levelCard(selection, loading, { rows, revision, total, next }) {
  const keyCount = format.count(total, 'key') + (selection.from ? ' from here on' : '');
  const head = { title: 'Contents', note: `${keyCount}, at revision ${format.number(revision)}` };
  if (total === 0) return card(head, noKeys(selection));
  const hasKeys = rows.some(({ kv }) => kv);
  const list = table('Keys', rows, [
    ['Name', (row) => nameCell(selection, row), 'wide'],
    ['Contains', ({ kv, keys }) => !kv && format.count(keys, 'key'), 'number'],
    ...(hasKeys ? KEY_COLUMNS : []),
  ]);
  const href = link('keys', { ...selection, from: next, revision });
  return card(
    head,
    list,
    tableEnd(loading, next && h('a.more', { href }, `Next ${PAGE_ROWS} rows`)),
  );
}

/** @param {string} name @param {string} label @param {string} value */
const field = (name, label, value) =>
  h('input', {
    name,
    value: shown(value),
    spellcheck: false,
    'aria-label': label,
    placeholder: label,
  });

/** @param {Selection} selection @param {string} search */
function searchForm({ prefix, from, to }, search) {
  const onsubmit = withFields((fields) => {
    const wanted = { prefix: unescaped(fields.prefix), search: unescaped(fields.search) };
    // A user's range still applies to a search in it.
    location.hash = link('keys', to && wanted.prefix === prefix ? { ...wanted, from, to } : wanted);
  });
  return h(
    'form.search',
    { role: 'search', onsubmit },
    field('prefix', 'Prefix', prefix),
    field('search', 'Part of a name', search),
    h('button', 'Go'),
  );
}

/**
 * Shows the keys as they come. A user who may not read them gets the ranges of their roles instead.
 * @template T @param {Visit} visit @param {AsyncGenerator<T>} steps
 * @param {(loading: Following<T>, value: T) => import('../base/dom.js').Content} draw
 */
function keysOrGrants(visit, steps, draw) {
  /** @type {Grant[] | undefined} */
  let grants;
  async function* read() {
    try {
      yield* steps;
    } catch (error) {
      if (!isFailure(error, 'denied') || !visit.cluster.user) throw error;
      grants = await readGrants(visit.cluster.user);
    }
  }
  const loading = visit.follow(read());
  return () => {
    if (grants) return h('section.card', grantsList(grants));
    return loading.value ? draw(loading, loading.value) : pendingCard(loading);
  };
}

/** @type {import('./visit.js').View} */
export function keysView(visit) {
  const { prefix = '', from, to, revision, search = '' } = visit.params;
  const selection = { prefix, from, to, revision: Number.parseInt(revision ?? '', 10) || 0 };
  const content = search
    ? keysOrGrants(visit, searchKeys(selection, search), (loading, found) =>
        searchCard(selection, search, loading, found),
      )
    : keysOrGrants(visit, listLevel(selection), (loading, level) =>
        levelCard(selection, loading, level),
      );
  const subtitle = search ? 'On all levels below the prefix' : 'One level at a time';
  return () => [
    heading('Keys', subtitle, searchForm(selection, search)),
    breadcrumbs(prefix, (folder) => link('keys', { prefix: folder })),
    content(),
  ];
}
