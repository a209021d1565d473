// Answers: what does a key hold, what did it hold before, and who changed it?
import { h } from '../base/dom.js';
import * as format from '../base/format.js';
import { shellLine } from '../base/shell.js';
import { Failure, messageOf } from '../data/api.js';
import { range, timeToLive } from '../data/calls.js';
import { POLL_MS } from '../data/cluster.js';
import { lastDeletion } from '../data/key_history.js';
import { changesCard } from './key_changes.js';
import { versionsCard } from './key_versions.js';
import { amendRoute, link } from './route.js';
import { readVersion, valueCard } from './value.js';
import {
  breadcrumbs,
  command,
  heading,
  leaseLink,
  notice,
  pendingCard,
  tile,
  whenLoaded,
} from './widgets.js';

/** @import { Content } from '../base/dom.js' */
/** @import { KeyValue } from '../data/calls.js' */
/** @import { Choices } from './value.js' */
/** @import { Visit } from './visit.js' */

/** @param {string} lease */
async function leaseText(lease) {
  if (!lease) return 'the key does not expire';
  try {
    const { remaining, granted } = await timeToLive(lease);
    if (remaining < 0) return 'expired';
    return `${format.duration(remaining)} of ${format.duration(granted)} left`;
  } catch (error) {
    return messageOf(error);
  }
}

/** @param {KeyValue} kv */
const readLease = async ({ lease }) => ({ id: lease, text: await leaseText(lease) });

/** @param {KeyValue} kv @param {{ id: string, text: string } | null} [lease] */
function facts({ version, modified, created }, lease) {
  return h(
    'dl.tiles',
    tile('Version', format.number(version), 'writes since its creation'),
    tile('Mod revision', format.number(modified), 'of this version'),
    tile('Create revision', format.number(created), 'of version 1'),
    lease ? tile('Lease', lease.id ? leaseLink(lease.id) : 'None', lease.text) : tile('Lease', '–'),
  );
}

/** The list of versions has neither values nor leases. @param {KeyValue} kv */
async function readWhole({ key, readAt }) {
  return (await range({ key, revision: readAt })).kvs[0];
}

/** @param {Visit} visit @param {KeyValue} newest @param {() => Content} changes */
function existingKey(visit, newest, changes) {
  /** @type {Choices} */
  const choices = { tab: visit.params.tab };
  let selected = newest;
  let version = visit.load(() => readVersion(newest));
  let whole = Promise.resolve(newest);
  let lease = visit.load(() => readLease(newest));
  visit.onPoll = () => {
    const { value } = lease;
    if (value?.id)
      lease = Object.assign(
        visit.load(async () => readLease(await whole)),
        { value },
      );
  };

  const versions = versionsCard(visit, newest, (kv) => {
    selected = kv;
    whole = readWhole(kv);
    version = visit.load(async () => readVersion(await whole));
    lease = visit.load(async () => readLease(await whole));
    amendRoute({ revision: kv.readAt });
    visit.redraw();
  });
  const choose = (/** @type {Choices} */ change) => {
    Object.assign(choices, change);
    amendRoute({ tab: choices.tab });
    visit.redraw();
  };

  return () => {
    const line = shellLine('etcdctl', 'get', `--rev=${selected.readAt}`, '--', selected.key);
    const value = h('div', valueCard(version, choices, choose), command(line));
    const aside = h('div', versions(selected), changes());
    return [facts(selected, lease.value), h('div.with-aside', value, aside)];
  };
}

/** @param {string} key @param {Awaited<ReturnType<typeof lastDeletion>>} deletion */
function pastOf(key, { deletedAt, since }) {
  const history = since > 1 ? `since the compaction at revision ${format.number(since)}` : 'either';
  if (!deletedAt) return `The history has no deletion of it ${history}.`;
  const href = link('key', { key, revision: deletedAt - 1 });
  return [
    `It was deleted at revision ${format.number(deletedAt)}. `,
    deletedAt > since
      ? h('a', { href }, 'Show its last value')
      : 'Its last value was compacted; an archive still has it.',
  ];
}

/** @param {Visit} visit @param {string} key @param {() => Content} changes */
function missingKey(visit, key, changes) {
  const deletion = visit.load(() => lastDeletion(key));
  const title = visit.params.revision ? 'This key did not exist then' : 'This key does not exist';
  return () => {
    const advice = h('a', { href: link('keys', { prefix: key }) }, 'List keys that begin with it');
    const past = whenLoaded(deletion, (found) => h('p.notice.past', pastOf(key, found)));
    return h('div.with-aside', h('section.card', notice(title, advice), past), changes());
  };
}

/**
 * Returns a function that draws a hint once the key is no longer as it was read.
 * @param {Visit} visit @param {string} key @param {KeyValue | undefined} kv
 */
function changeHint(visit, key, kv) {
  const read = async () => (await range({ key, keysOnly: true })).kvs.at(0)?.modified ?? 0;
  const present = visit.load(read, { everyMs: POLL_MS });
  return () => {
    if (present.value === undefined || present.value === (kv?.modified ?? 0)) return undefined;
    const change = present.value ? 'written' : 'deleted';
    const newest = h('a', { href: link('key', { key }) }, 'Open the newest');
    return h('p.hint', `The key has been ${change} since this page was opened. `, newest);
  };
}

/** @param {string} key @param {number} revision */
function subtitleOf(key, revision) {
  if (!revision) return 'Its value and its history';
  const newest = h('a', { href: link('key', { key }) }, 'Open the newest');
  return [`As of revision ${format.number(revision)}. `, newest];
}

/** @type {import('./visit.js').View} */
export function keyView(visit) {
  const { key = '' } = visit.params;
  const revision = Number.parseInt(visit.params.revision ?? '', 10) || 0;
  const loading = visit.load(async () => {
    if (!key) throw new Failure('The URL names no key.', 'other');
    const [kv] = (await range({ key, revision })).kvs;
    const changes = changesCard(visit, key);
    const body = kv ? existingKey(visit, kv, changes) : missingKey(visit, key, changes);
    const hint = revision ? undefined : changeHint(visit, key, kv);
    return () => [h('div', hint?.()), body()];
  });
  return () => [
    heading('Key', subtitleOf(key, revision)),
    breadcrumbs(key, (prefix) => link('keys', { prefix })),
    loading.value?.() ?? pendingCard(loading),
  ];
}
