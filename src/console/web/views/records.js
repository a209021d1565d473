// The columns for records of requests, in the lists of slow requests and of deletions.
import { NO_END, prefixEnd, shown, unescaped } from '../base/bytes.js';
import { h } from '../base/dom.js';
import * as format from '../base/format.js';
import { link } from './route.js';
import { keyLink, prefixLink } from './widgets.js';

/** @import { Content } from '../base/dom.js' */
/** @import { RequestRecord } from '../data/pages.js' */
/** @import { Column } from './widgets.js' */

/** @type {[name: string, field: 'turn_us' | 'raft_us' | 'queue_us' | 'work_us'][]} */
const PHASES = [
  ['Turn', 'turn_us'],
  ['Raft', 'raft_us'],
  ['Queue', 'queue_us'],
  ['Work', 'work_us'],
];

const LISTED_DELETIONS = 3;

/** @param {number} microseconds */
const took = (microseconds) => format.duration(microseconds / 1e6);

/** Both arguments have Go's escapes. @param {string} keyText @param {string} endText */
export function rangeLink(keyText = '', endText = '') {
  const [key, end] = [unescaped(keyText), unescaped(endText)];
  if (!end) return keyLink(key);
  if (end === NO_END && key === '\0') return prefixLink('');
  if (end === prefixEnd(key)) return [prefixLink(key), '*'];
  return [keyLink(key), end === NO_END ? ' to the end' : [' to ', h('span.key', shown(end))]];
}

/** @param {RequestRecord} record */
function subjectOf({ operations = [], deleted_keys: deleted = [], lease, subject }) {
  if (deleted.length === 1) return rangeLink(deleted[0]);
  if (operations.length === 0) return h('span.key', subject ?? (lease && `lease ${lease}`));
  const more = operations.length > 1 && ` and ${operations.length - 1} more`;
  return [rangeLink(operations[0].key, operations[0].range_end), more];
}

/** Returns the ranges that were deleted, or were to be. @param {RequestRecord} record */
const deletedRanges = ({ operations = [] }) => operations.filter(({ type }) => type === 'delete');

/** Links to the keys of a range as they were before. @param {RequestRecord} record */
function formerKeysLink(record) {
  const [{ key = '', range_end: end = '' } = {}, ...others] = deletedRanges(record);
  if (!end || others.length > 0 || !record.revision) return undefined;
  const [from, to] = [unescaped(key), unescaped(end)];
  const selection = to === prefixEnd(from) ? { prefix: from } : { from, to };
  return link('keys', { ...selection, at: record.revision - 1 });
}

/** Names the keys that were deleted, and no others. @param {RequestRecord} record */
function deletionOf(record) {
  const { deleted = 0, deleted_keys: keys = [], lease } = record;
  const ranges = deletedRanges(record);
  if (keys.length === 0)
    return subjectOf(ranges.length > 0 ? { ...record, operations: ranges } : record);
  const range = ranges.length === 1 && ranges[0].range_end ? ranges[0] : undefined;
  const [first, others] = [keys.slice(0, LISTED_DELETIONS), keys.slice(LISTED_DELETIONS)];
  const lineOf = (/** @type {string} */ key) => h('div', rangeLink(key));
  const href = formerKeysLink(record);
  const more = `and ${format.number(deleted - first.length)} more`;
  const unnamed = deleted > keys.length && `${format.number(deleted - keys.length)} have no record`;
  return [
    range ? rangeLink(range.key, range.range_end) : lease && h('span.key', `lease ${lease}`),
    first.map(lineOf),
    others.length > 0 &&
      (href
        ? h('a.small', { href }, more)
        : h('details', h('summary.small', more), others.map(lineOf), h('div.muted', unnamed))),
  ];
}

/** @param {RequestRecord} record */
export const clientOf = ({ client, host }) =>
  [client, host].filter(Boolean).join('@') || 'the cluster';

/** @param {RequestRecord} record */
function phaseBar(record) {
  const label = PHASES.map(([name, field]) => `${name} ${took(record[field])}`).join(', ');
  return h(
    'span.phases',
    { role: 'img', title: label, 'aria-label': label },
    PHASES.map(([, field], at) =>
      h('span', { style: { flex: String(record[field]), background: `var(--series-${at})` } }),
    ),
  );
}

export const phaseLegend = () =>
  h(
    'ul.legend',
    PHASES.map(([name], at) =>
      h('li', h('span.swatch', { style: { background: `var(--series-${at})` } }), name),
    ),
  );

/** @param {(record: RequestRecord) => Content} describe @returns {Column<RequestRecord>[]} */
const commonColumns = (describe) => [
  ['Time', ({ time }) => format.moment(time)],
  [
    'Request',
    (record) => [record.method, ' ', describe(record), h('div.muted.small', record.error)],
    'wide',
  ],
];

/** @type {Column<RequestRecord>[]} */
export const SLOW_COLUMNS = [
  ...commonColumns(subjectOf),
  ['Client', clientOf, 'extra'],
  ['Took', (record) => took(record.took_us), 'number'],
  ['Phases', phaseBar, 'extra'],
];

/** @type {Column<RequestRecord>[]} */
export const DELETION_COLUMNS = [
  ...commonColumns(deletionOf),
  ['Client', clientOf],
  ['Keys', ({ deleted = 0 }) => format.number(deleted), 'number.extra'],
  ['Revision', ({ revision }) => (revision ? format.number(revision) : '–'), 'number.extra'],
];
