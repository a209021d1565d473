// Answers: which keys fill the database, and how much of that is history?
import { fromText, shown } from '../base/bytes.js';
import { h } from '../base/dom.js';
import * as format from '../base/format.js';
import { readSpace } from '../data/pages.js';
import { link } from './route.js';
import {
  badge,
  breadcrumbs,
  card,
  heading,
  memberChoice,
  meter,
  notice,
  table,
  tile,
  whenLoaded,
} from './widgets.js';

/** @import { Quota, Space } from '../data/pages.js' */
/** @typedef {Space & { name: string, href?: string, keysHref: string }} Part */

const REFRESH_MS = 10_000;
const MAX_ROWS = 200;
const COLOURS = 6;
const WARN_FROM = 0.8;

/** @param {Space[]} parts @param {keyof Space} field */
const sumOf = (parts, field) => parts.reduce((sum, part) => sum + part[field], 0);

/** @param {Space} space */
const historyOf = (space) => space.bytes - space.current_bytes;

/** @param {string | undefined} member @param {string} prefix */
async function readParts(member, prefix) {
  const { groups, others, quotas = [] } = await readSpace(member ?? '', prefix);
  /** @type {Part[]} */
  const parts = groups.map((group) => {
    // The page replaces invalid UTF-8, so such a prefix cannot be opened.
    const isExact = !group.prefix.includes('\ufffd');
    const path = fromText(group.prefix);
    return {
      ...group,
      name: shown(path.startsWith(prefix) ? path.slice(prefix.length) : path),
      href: isExact && path !== prefix ? link('space', { member, prefix: path }) : undefined,
      keysHref: link('keys', { prefix: isExact ? path : prefix }),
    };
  });
  if (others.bytes > 0)
    parts.push({ ...others, name: 'other keys', keysHref: link('keys', { prefix }) });
  return { parts: parts.sort((a, b) => b.bytes - a.bytes), quotas };
}

/** The table has the same links, so the keyboard skips the treemap. @param {Part[]} parts */
function treemap(parts) {
  const aspect = innerWidth < 700 ? 1 : 3;
  const root = d3.hierarchy({ children: parts }).sum((node) => node.bytes ?? 0);
  const boxes = d3
    .treemap()
    .size([aspect, 1])(root)
    .children.map(({ data: part, x0, x1, y0, y1 }, at) => {
      const style = {
        left: `${(100 * x0) / aspect}%`,
        width: `${(100 * (x1 - x0)) / aspect}%`,
        top: `${100 * y0}%`,
        height: `${100 * (y1 - y0)}%`,
        '--hue': `var(--series-${at % COLOURS})`,
        '--newest': `${(100 * part.current_bytes) / part.bytes}%`,
      };
      const [size, history] = [part.bytes, historyOf(part)].map(format.bytes);
      const title = `${part.name}: ${size}, of which history ${history}`;
      return h(
        'a',
        { href: part.href ?? part.keysHref, title, style, tabindex: -1 },
        h('span', h('strong', part.name.replace(/^.*\/(?=.)/, '')), format.bytes(part.bytes)),
      );
    });
  return h(
    'div.treemap',
    { 'aria-hidden': true, style: { 'aspect-ratio': String(aspect) } },
    boxes,
  );
}

/** @param {Part[]} parts */
function summary(parts) {
  const [bytes, newest] = [sumOf(parts, 'bytes'), sumOf(parts, 'current_bytes')];
  return h(
    'dl.tiles',
    tile('Size', format.bytes(bytes), 'all revisions'),
    tile('Newest values', format.bytes(newest), format.count(sumOf(parts, 'keys'), 'key')),
    tile(
      'History',
      format.bytes(bytes - newest),
      `${format.percent(1 - newest / bytes)}, until a compaction`,
    ),
    tile('Largest', format.percent(parts[0].bytes / bytes), parts[0].name),
  );
}

/** @param {Part[]} parts */
function partsTable(parts) {
  const total = sumOf(parts, 'bytes');
  return table('Prefixes', parts.slice(0, MAX_ROWS), [
    ['Prefix', ({ name, href }) => (href ? h('a.key', { href }, name) : name), 'wide'],
    ['Size', ({ bytes }) => format.bytes(bytes), 'number'],
    ['Share', ({ bytes }) => [format.percent(bytes / total), meter(bytes / total)], 'number.extra'],
    ['Newest', (part) => format.bytes(part.current_bytes), 'number.extra'],
    ['History', (part) => format.bytes(historyOf(part)), 'number.extra'],
    ['Revisions', ({ revisions }) => format.number(revisions), 'number.extra'],
    ['Keys', ({ keys, keysHref }) => h('a', { href: keysHref }, format.number(keys)), 'number'],
  ]);
}

/** An invalid quota ranks first. @param {Quota} quota */
const fullnessOf = ({ used_bytes: used = 0, limit_bytes: limit }) =>
  limit ? used / limit : Number.MAX_VALUE;

/** @param {Quota} quota */
function quotaState(quota) {
  if (quota.error) return badge(`Limits nothing: ${quota.error}`, 'warning');
  const share = fullnessOf(quota);
  if (share >= 1) return badge('Full', 'problem');
  return [format.percent(share), meter(share, share < WARN_FROM ? 'accent' : 'warning')];
}

/** @param {Quota[]} quotas */
function quotasCard(quotas) {
  const fullest = quotas.toSorted((a, b) => fullnessOf(b) - fullnessOf(a)).slice(0, MAX_ROWS);
  /** @param {number | undefined} bytes */
  const size = (bytes) => (bytes === undefined ? '' : format.bytes(bytes));
  return card(
    { title: 'Quotas', note: quotas.length > MAX_ROWS && `${MAX_ROWS} of ${quotas.length}` },
    table('Quotas', fullest, [
      ['Prefix', ({ prefix }) => h('span.key', prefix || 'all keys'), 'wide'],
      ['Used', (quota) => size(quota.used_bytes), 'number'],
      ['Newest', (quota) => size(quota.newest_bytes), 'number.extra'],
      ['Quota', (quota) => size(quota.limit_bytes), 'number'],
      ['State', quotaState, 'number'],
    ]),
  );
}

/** @type {import('./visit.js').View} */
export function spaceView(visit) {
  const { cluster } = visit;
  const { member: wanted, prefix = '' } = visit.params;
  // All members have the same keys, but only etcd++ has the page.
  const source = () => {
    const capable = cluster.answering.filter(({ status }) => status?.etcdppVersion);
    return (cluster.answering.find(({ id }) => id === wanted) ?? capable[0] ?? cluster.choose())
      ?.id;
  };
  let member = source();
  const load = () => visit.load(() => readParts(member, prefix));
  let loading = load();
  let loadedAt = Date.now();
  visit.onPoll = () => {
    if (member === source() && Date.now() - loadedAt < REFRESH_MS) return;
    const { value } = loading;
    [member, loadedAt] = [source(), Date.now()];
    loading = Object.assign(load(), { value }); // The map stays while the next one loads.
  };
  /** @param {{ parts: Part[] }} space */
  const draw = ({ parts }) =>
    parts.length === 0
      ? notice('No keys here', 'Space appears here as soon as a client writes a key.')
      : treemap(parts);
  return () => {
    const { parts = [], quotas = [] } = loading.value ?? {};
    return [
      heading(
        'Space',
        'What the keys below each prefix take',
        memberChoice(cluster, member, (other) => link('space', { member: other, prefix })),
      ),
      breadcrumbs(prefix, (folder) => link('space', { member, prefix: folder })),
      parts.length > 0 && summary(parts),
      quotas.length > 0 && quotasCard(quotas),
      card(
        {
          title: 'Map',
          note: parts.length > 0 && 'The hatched part of a box is history. Click a box to open it.',
        },
        whenLoaded(loading, draw),
      ),
      parts.length > 0 &&
        card(
          {
            title: 'Prefixes',
            note: parts.length > MAX_ROWS && `The largest ${MAX_ROWS} of ${parts.length}`,
          },
          partsTable(parts),
        ),
    ];
  };
}
