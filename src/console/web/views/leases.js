// Answers: which leases are there, when do they expire, and which keys go with them?
import { h } from '../base/dom.js';
import * as format from '../base/format.js';
import { Failure } from '../data/api.js';
import { leaseList, timeToLive } from '../data/calls.js';
import { POLL_MS } from '../data/cluster.js';
import { PAGE_ROWS } from '../data/key_level.js';
import { listingCard } from './listing.js';
import { link } from './route.js';
import { card, heading, keyLink, leaseLink, notice, pendingCard, table, tile } from './widgets.js';

/** @import { View } from './visit.js' */
/** @typedef {Awaited<ReturnType<typeof readLease>>} Lease */

const KEYS_IN_A_ROW = 3;
const MAX_KEYS_TO_REFRESH = 5000;

/**
 * Only one page of names is kept, since a lease can have many keys.
 * @param {string} id @param {string} from The page begins at this name.
 */
async function readLease(id, from = '') {
  const { keys, ...times } = await timeToLive(id, { withKeys: true });
  const names = keys.filter((key) => key >= from).sort();
  const page = { keys: names.slice(0, PAGE_ROWS), next: names.at(PAGE_ROWS), readAt: Date.now() };
  return { id, ...times, keyCount: keys.length, ...page };
}

/** @param {Lease} lease */
function keysCell({ id, keys, keyCount }) {
  if (keyCount === 0) return h('span.muted', 'No keys');
  const more = keyCount - KEYS_IN_A_ROW;
  return [
    keys.slice(0, KEYS_IN_A_ROW).map((key) => h('div', keyLink(key))),
    more > 0 && h('a.small', { href: link('lease', { id }) }, `and ${format.number(more)} more`),
  ];
}

/** @param {Lease} lease */
const timeLeft = ({ remaining }) => (remaining < 0 ? 'expired' : format.duration(remaining));

/** @type {View} */
export function leasesView(visit) {
  const list = listingCard(visit, {
    title: 'Leases',
    whenEmpty: () => notice('There are no leases', 'A key with a lease is deleted when that ends.'),
    list: leaseList,
    read: (id) => readLease(id),
    name: ['Lease', leaseLink],
    columns: [
      ['Keys', keysCell, 'wide.widest'],
      ['Time left', timeLeft, 'number'],
      ['TTL', ({ granted }) => granted > 0 && format.duration(granted), 'number.extra'],
    ],
  });
  const subtitle = `As they were at ${format.clock(Date.now())}`;
  return () => [heading('Leases', subtitle), list()];
}

/** @param {Lease} lease */
function leaseDetails(lease) {
  const { id, granted, keys, keyCount, next, readAt } = lease;
  const all = h('a', { href: link('leases') }, 'List all leases');
  if (lease.remaining < 0)
    return h(
      'section.card',
      notice('This lease does not exist', ['It has ended, or never began. ', all]),
    );
  const note = keyCount > MAX_KEYS_TO_REFRESH && `As they were at ${format.clock(readAt)}`;
  const href = link('lease', { id, from: next });
  const more = next && h('a.more', { href }, `Next ${PAGE_ROWS} rows`);
  return [
    h(
      'dl.tiles',
      tile('Time left', timeLeft(lease), 'unless it is renewed'),
      tile('TTL', format.duration(granted), 'after each renewal'),
      tile('Keys', format.number(keyCount), 'are deleted when it ends'),
    ),
    keyCount > 0 &&
      card({ title: 'Keys', note }, table('Keys', keys, [['Name', keyLink, 'wide']]), more),
  ];
}

/** @type {View} */
export function leaseView(visit) {
  const { id = '', from } = visit.params;
  /** @type {Lease | undefined} */
  let lease;
  const read = async () => {
    if (!/^[\da-f]{1,16}$/i.test(id)) throw new Failure('The URL names no lease.', 'other');
    const large = lease && lease.keyCount > MAX_KEYS_TO_REFRESH ? lease : undefined;
    lease = large
      ? { ...large, remaining: (await timeToLive(id)).remaining }
      : await readLease(id, from);
    return lease;
  };
  const loading = visit.load(read, { everyMs: POLL_MS });
  return () => [
    heading('Lease', h('code', id)),
    loading.value ? leaseDetails(loading.value) : pendingCard(loading),
  ];
}
