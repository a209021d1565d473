// Answers: which keys and folders are there below a prefix?
import {
  folderOf,
  fromText,
  isUtf8,
  prefixEnd,
  shown,
  toText,
  unescaped,
  visible,
} from '../base/bytes.js';
import { h, withFields } from '../base/dom.js';
import * as format from '../base/format.js';
import { isFailure } from '../data/api.js';
import { range, readGrants } from '../data/calls.js';
import { listLevel, PAGE_ROWS } from '../data/key_level.js';
import { searchKeys } from '../data/key_search.js';
import { searchCard } from './key_search.js';
import { link, navigate } from './route.js';
import {
  breadcrumbs,
  card,
  command,
  deletedKeyHint,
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
  const advice = ['Try a shorter one. ', prefix && deletedKeyHint(prefix)];
  if (prefix || from) return notice('No keys begin with this prefix', advice);
  return h(
    'div.notice',
    h('strong', 'The cluster has no keys yet'),
    h('p', 'Write the first one:'),
    command('etcdctl put /greeting hello'),
  );
}

/** @param {Selection} selection @param {Row} row */
function nameCell({ prefix, from, to, at }, { path, kv }) {
  const name = shown(path.slice(folderOf(prefix).length) || path);
  if (kv) return h('a.key.leaf', { href: link('key', { key: path, revision: at }) }, name);
  // A user's range still applies inside a folder, but the start of a later page does not.
  const href = link('keys', { prefix: path, from: to && from, to, at });
  return h('a.key.folder', { href }, name);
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
  h('input', { name, value, spellcheck: false, 'aria-label': label, placeholder: label });

/** A backslash begins an escape, unless a key has it. @param {string} text */
async function typedPrefix(text) {
  const [literal, decoded] = [fromText(text), unescaped(text)];
  if (literal === decoded) return literal;
  const selection = { key: literal, end: prefixEnd(literal), limit: 1, keysOnly: true };
  const { count } = await range(selection).catch(() => ({ count: 0 }));
  return count > 0 ? literal : decoded;
}

/** @param {string} search */
function asTyped(search) {
  const text = toText(search);
  return isUtf8(search) && visible(text) === text && !/[\n\t]/.test(text) ? text : shown(search);
}

/** @param {Selection} selection @param {string} search */
function searchForm({ prefix, from, to, at }, search) {
  const onsubmit = withFields(async (fields) => {
    const wanted = {
      prefix: await typedPrefix(fields.prefix),
      search: fromText(fields.search),
      at,
    };
    // A user's range still applies to a search in it.
    navigate(link('keys', to && wanted.prefix === prefix ? { ...wanted, from, to } : wanted));
  });
  return h(
    'form.search',
    { role: 'search', onsubmit },
    field('prefix', 'Prefix', shown(prefix)),
    field('search', 'Part of a name', asTyped(search)),
    h('button', 'Go'),
  );
}

/**
 * Shows the keys as they come. If the user may not read them all, the view shows the ranges of the
 * user's roles, and what `withinGrants` finds in them.
 * @template T @param {Visit} visit @param {AsyncGenerator<T>} steps
 * @param {(loading: Following<T>, value: T) => import('../base/dom.js').Content} draw
 * @param {(grants: Grant[]) => AsyncGenerator<T>} [withinGrants]
 */
function keysOrGrants(visit, steps, draw, withinGrants) {
  /** @type {Grant[] | undefined} */
  let grants;
  async function* read() {
    try {
      yield* steps;
    } catch (error) {
      if (!isFailure(error, 'denied') || !visit.cluster.user) throw error;
      grants = await readGrants(visit.cluster.user);
      if (withinGrants) yield* withinGrants(grants);
    }
  }
  const loading = visit.follow(read());
  return () => [
    loading.value
      ? draw(loading, loading.value)
      : (!grants || withinGrants) && pendingCard(loading),
    grants && h('section.card', grantsList(grants)),
  ];
}

/** @param {Selection} selection @param {string} search */
function subtitleOf({ prefix, at }, search) {
  if (!at) return search ? 'On all levels below the prefix' : 'One level at a time';
  const newest = h('a', { href: link('keys', { prefix, search }) }, 'Open the newest');
  return [`As of revision ${format.number(at)}. `, newest];
}

/** @type {import('./visit.js').View} */
export function keysView(visit) {
  const { prefix = '', from, to, search = '' } = visit.params;
  const [revision, at] = ['revision', 'at'].map(
    (name) => Number.parseInt(visit.params[name] ?? '', 10) || 0,
  );
  const selection = { prefix, from, to, revision, at };
  const content = search
    ? keysOrGrants(
        visit,
        searchKeys(selection, search),
        (loading, found) => searchCard(selection, search, loading, found),
        (grants) => searchKeys(selection, search, grants),
      )
    : keysOrGrants(visit, listLevel(selection), (loading, level) =>
        levelCard(selection, loading, level),
      );
  return () => [
    heading('Keys', subtitleOf(selection, search), searchForm(selection, search)),
    breadcrumbs(prefix, (folder) => link('keys', { prefix: folder, at })),
    content(),
  ];
}
