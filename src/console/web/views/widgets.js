// The parts that several views have.
import { NO_END, prefixEnd, shown } from '../base/bytes.js';
import { h } from '../base/dom.js';
import { Failure, messageOf } from '../data/api.js';
import { currentRoute, link } from './route.js';

/** @import { Content } from '../base/dom.js' */
/** @import { Cluster } from '../data/cluster.js' */
/** @import { Following, Loading } from './visit.js' */

/** @type {Record<import('../data/api.js').FailureKind, string>} */
const ADVICE = {
  login: 'Log in again, or start etcdctl console with --user.',
  secret: 'A new tab also works while another tab of this console is open.',
  denied: 'This needs a user with more rights, such as the role root.',
  compacted: 'The history no longer reaches back so far. ',
  learner: 'Open the console of a voting member, or promote this one.',
  missing: "Only etcd++ records this. Go's etcd has no data for this view.",
  offline: 'Start it again, and reload the page.',
  other: 'Reload the page to try again. If the cluster is in trouble, etcdctl doctor says why.',
};

/**
 * Says that there is nothing to show, and what to do.
 * @param {string} title @param {Content} advice
 */
export const notice = (title, advice) => h('div.notice', h('strong', title), h('p', advice));

function newestLink() {
  const { view, params } = currentRoute();
  const href = link(view, { ...params, revision: undefined, at: undefined });
  return h('a', { href }, 'Open the newest revision');
}

/** @param {unknown} error */
export function failure(error) {
  const kind = error instanceof Failure ? error.kind : 'other';
  if (kind === 'missing') return notice('Not recorded', ADVICE.missing);
  return h(
    'div.notice.failure',
    { role: 'alert' },
    h('strong', messageOf(error)),
    h('p', ADVICE[kind], kind === 'compacted' && newestLink()),
  );
}

/** @template T @param {Loading<T>} loading @param {(value: T) => Content} draw */
export function whenLoaded({ value, error }, draw) {
  if (value !== undefined) return draw(value);
  return error ? failure(error) : h('p.notice.loading', { role: 'status' }, 'Loading…');
}

/** Stands for a view's content while it loads or has failed. @param {Loading<unknown>} loading */
export const pendingCard = (loading) =>
  h(
    'section.card',
    whenLoaded(loading, () => null),
  );

/** @param {string} title @param {Content} subtitle @param {Content} [controls] */
export function heading(title, subtitle, controls) {
  return h('div.heading', h('div', h('h1', title), h('p.muted', subtitle)), controls);
}

/** @param {{ title: string, note?: Content, controls?: Content }} head @param {...Content} body */
export function card({ title, note, controls }, ...body) {
  return h(
    'section.card',
    { 'aria-label': title },
    h('div.card-head', h('h2', title), h('span.muted', note), controls),
    body,
  );
}

/** @param {string} label @param {Content} value @param {...Content} details */
export const tile = (label, value, ...details) =>
  h('div.tile', h('dt', label), h('dd.figure', value), h('dd.muted', details));

/** @param {string} text @param {string} [tone] */
export const badge = (text, tone = 'plain') => h(`span.badge.${tone}`, text);

/** @param {number} share @param {string} [tone] */
export const meter = (share, tone = 'accent') =>
  h(`span.meter.${tone}`, h('span', { style: { width: `${Math.min(100, 100 * share) || 0}%` } }));

/** @param {string} text @param {() => void} onclick */
export const button = (text, onclick) => h('button', { type: 'button', onclick }, text);

/** @param {Content} label @param {boolean} isPressed @param {() => void} onclick */
export const toggle = (label, isPressed, onclick) =>
  h('button', { type: 'button', 'aria-pressed': isPressed, onclick }, label);

/**
 * A narrow window does not show the columns of the kind "extra".
 * @template Row
 * @typedef {[title: string, cell: (row: Row) => Content, kinds?: string]} Column
 */
/** @template Row @param {string} label @param {Row[]} rows @param {Column<Row>[]} columns */
export function table(label, rows, columns) {
  return h(
    'div.scroller',
    { tabindex: 0, role: 'group', 'aria-label': label },
    h(
      'table',
      h(
        'thead',
        h(
          'tr',
          columns.map(([title, , kinds = '']) => h(`th.${kinds}`, title)),
        ),
      ),
      h(
        'tbody',
        rows.map((row) =>
          h(
            'tr',
            columns.map(([, cell, kinds = '']) => h(`td.${kinds}`, cell(row))),
          ),
        ),
      ),
    ),
  );
}

/**
 * Ends a table whose rows appear as they come.
 * @param {Following<unknown>} following @param {Content} more The link to the next page.
 */
export function tableEnd({ isRunning, error }, more) {
  if (error) return failure(error);
  return isRunning ? h('p.more.muted.loading', { role: 'status' }, 'Loading…') : more;
}

/** @param {string | null} line */
export function command(line) {
  if (line === null) return null;
  /** @param {Event} event */
  const copy = async ({ target }) => {
    if (!(target instanceof HTMLElement) || !target.previousSibling) return;
    getSelection()?.selectAllChildren(target.previousSibling);
    // A browser offers the clipboard only with TLS or on localhost.
    await navigator.clipboard?.writeText(line).catch(() => {});
  };
  return h(
    'div.command',
    h('code', line),
    h('button', { type: 'button', onclick: copy }, navigator.clipboard ? 'Copy' : 'Select'),
  );
}

/** @param {string} page */
export const manual = (page) => h('p.muted', 'See ', h('code', page), ' in the manual.');

/**
 * Links to each folder of a path.
 * @param {string} path @param {(prefix: string) => string} linkTo
 */
export function breadcrumbs(path, linkTo) {
  const parts = [...path.matchAll(/[^/]*\/|[^/]+$/g)];
  return h(
    'nav.crumbs',
    { 'aria-label': 'Path' },
    h('a.root', { href: linkTo('') }, 'All keys'),
    parts.map(({ 0: part, index }) =>
      index + part.length === path.length
        ? h('strong', shown(part))
        : h('a', { href: linkTo(path.slice(0, index + part.length)) }, shown(part)),
    ),
  );
}

/** @param {string} key */
export const keyLink = (key) => h('a.key', { href: link('key', { key }) }, shown(key));

/** Lists have only the keys that exist. @param {string} key */
export const deletedKeyHint = (key) => ['If the key was deleted, open ', keyLink(key), '.'];

/** @param {string} prefix */
export const prefixLink = (prefix) =>
  h('a.key', { href: link('keys', { prefix }) }, shown(prefix) || 'all keys');

/** @param {string} id */
export const leaseLink = (id) => h('a.key', { href: link('lease', { id }) }, id);

/** @param {import('../data/calls.js').Grant} grant */
export function grantLink({ key, end }) {
  if (!end) return keyLink(key);
  const from = key === '\0' ? '' : key;
  if (!from && end === NO_END) return prefixLink('');
  if (end === prefixEnd(from))
    return h('a.key', { href: link('keys', { prefix: from }) }, `${shown(from)}*`);
  return h(
    'a.key',
    { href: link('keys', { from, to: end }) },
    `${shown(from)} to ${end === NO_END ? 'the end' : shown(end)}`,
  );
}

/** @param {string} label @param {{ name: string, href: string, isCurrent: boolean }[]} options */
export const choice = (label, options) =>
  h(
    'nav.choice',
    { 'aria-label': label },
    options.map(({ name, href, isCurrent }) => h('a', { href, 'aria-current': isCurrent }, name)),
  );

/**
 * @param {Cluster} cluster
 * @param {string | undefined} chosen
 * @param {(id: string) => string} linkTo
 * @param {{ id: string, name: string }[]} others These options come before the members.
 */
export function memberChoice({ observed }, chosen, linkTo, others = []) {
  const options = [...others, ...observed].map(({ id, name }) => ({
    name,
    href: linkTo(id),
    isCurrent: id === chosen,
  }));
  return observed.length > 1 && choice('Member', options);
}
