// Answers: is the cluster well, and if not, which member is not?
import { h } from '../base/dom.js';
import * as format from '../base/format.js';
import { isFailure } from '../data/api.js';
import { currentSamples } from '../data/cluster.js';
import { verdictOn } from '../data/health.js';
import { quantile, rate, witnessOf } from '../data/metrics.js';
import { doctorCard } from './doctor.js';
import { link } from './route.js';
import { badge, card, heading, manual, meter, table, tile } from './widgets.js';

/** @import { Cluster, Member } from '../data/cluster.js' */
/** @import { Finding } from '../data/pages.js' */

const UNKNOWN = '–';
const SAMPLES_OF_A_MINUTE = 30;

/** @param {number | undefined} value @param {(value: number) => string} text */
const orUnknown = (value, text) =>
  value === undefined || Number.isNaN(value) ? UNKNOWN : text(value);

/** @param {Member | undefined} member */
const totalsOf = (member) => currentSamples(member).at(-1)?.totals ?? {};

/** @param {Member} member */
function requestRate(member) {
  const samples = currentSamples(member);
  if (samples.length < 2) return NaN;
  return rate(
    samples[samples.length - 2],
    samples[samples.length - 1],
    ({ totals }) => totals.requests,
  );
}

/** @param {Member} member */
function slowestSyncs(member) {
  const recent = currentSamples(member).slice(-SAMPLES_OF_A_MINUTE);
  return recent.length > 0
    ? quantile(recent[0], recent[recent.length - 1], 'syncSeconds', 0.99)
    : NaN;
}

/** @param {import('../data/health.js').Verdict} verdict */
function verdictBanner(verdict) {
  return h(
    `section.verdict.${verdict.tone}`,
    { role: 'status' },
    h('h2', verdict.title),
    h('p', verdict.text),
    verdict.manual && manual(verdict.manual),
  );
}

/**
 * The quota applies to each member, so the largest database counts.
 * @param {Member[]} members @param {Finding[]} findings
 */
function databaseTile(members, findings) {
  const finding = findings.find(({ check }) => check === 'quota' || check === 'alarms');
  const [{ dbBytes, quotaBytes = 0 } = {}] = members
    .map(totalsOf)
    .sort((a, b) => (b.dbBytes ?? 0) - (a.dbBytes ?? 0));
  const share = (dbBytes ?? 0) / quotaBytes;
  return tile(
    'Database',
    orUnknown(dbBytes, format.bytes),
    quotaBytes > 0 && [
      `${format.percent(share)} of ${format.bytes(quotaBytes)}`,
      meter(share, finding?.severity),
    ],
  );
}

/** @param {Cluster} cluster */
function archiveTile({ answering, members }) {
  const measured = answering.filter((member) => !member.metricsError).map(totalsOf);
  if (measured.length === 0) return tile('Archive', UNKNOWN);
  if (measured.every((totals) => totals.writesArchive === undefined))
    return tile('Archive', 'Off', '--archive-to turns it on');
  // A member whose storage fails stops writing, but still counts how far it is behind.
  const behind = Math.max(...measured.map((totals) => totals.archiveBehindSeconds ?? 0));
  if (behind > 0 || measured.some((totals) => totals.writesArchive))
    return tile('Archive', format.duration(behind), 'behind the newest write');
  const seesAll = members.every((member) => member.isObserved);
  return tile(
    'Archive',
    UNKNOWN,
    seesAll ? 'no answering member writes it' : 'this member does not write it',
  );
}

/** @param {Cluster} cluster */
function witnessTile({ answering }) {
  const reports = answering.flatMap((member) => {
    const witness = witnessOf(currentSamples(member).at(-1));
    return witness ? [{ ...witness, name: member.name }] : [];
  });
  const inState = (/** @type {string} */ wanted) => reports.find(({ state }) => state === wanted);
  const witness = inState('alone') ?? inState('unprotected') ?? inState('paired');
  if (!witness) return undefined;
  if (witness.state === 'paired')
    return tile('Witness', 'Paired', 'either voter can continue alone');
  const title = witness.state === 'alone' ? 'Alone' : 'Unprotected';
  const since = `${witness.name}, since ${format.moment(witness.since)}`;
  return tile('Witness', title, since, h('br'), witness.reason);
}

/** @param {Cluster} cluster @param {Finding[]} findings */
function tiles(cluster, findings) {
  const { members, answering } = cluster;
  const chosen = cluster.choose();
  const { keys, compactRevision = 0 } = totalsOf(chosen);
  const sum = (/** @type {(member: Member) => number | undefined} */ of) =>
    answering.reduce(
      (total, member) => total + (of(member) ?? NaN),
      answering.length > 0 ? 0 : NaN,
    );
  const scope = cluster.isServedByMember ? 'on this member' : 'on all members';
  return h(
    'dl.tiles',
    tile(
      'Members up',
      `${members.filter((member) => cluster.isUp(member)).length} of ${members.length}`,
      chosen?.status && `term ${format.number(chosen.status.term)}`,
    ),
    databaseTile(answering, findings),
    tile(
      'Keys',
      orUnknown(keys, format.number),
      chosen?.status && [
        `revision ${format.number(chosen.status.revision)}`,
        h('br'),
        compactRevision > 0 ? `compacted at ${format.number(compactRevision)}` : 'never compacted',
      ],
    ),
    tile(
      'Requests',
      orUnknown(sum(requestRate), (value) => `${format.number(value)}/s`),
      scope,
    ),
    tile(
      'Watches',
      orUnknown(
        sum((member) => totalsOf(member).watches),
        format.number,
      ),
      scope,
    ),
    archiveTile(cluster),
    witnessTile(cluster),
  );
}

/** Only its own metrics show that a learner is a replica. @param {Member} member */
const isReplica = ({ samples }) => samples.at(-1)?.totals.replicaLagSeconds !== undefined;

/** @param {Member} member */
function replicaLag(member) {
  const { replicaLagSeconds: seconds, replicaLagEntries: entries = 0 } = totalsOf(member);
  if (!member.isLearner || seconds === undefined) return undefined;
  if (!Number.isFinite(seconds)) return h('div.muted.small', 'lag: unknown');
  const unapplied = `${format.number(entries)} ${entries === 1 ? 'entry' : 'entries'}`;
  return h('div.muted.small', `lag: ${format.duration(seconds)}, ${unapplied}`);
}

/** @param {Cluster} cluster @param {Member} member */
function nameCell(cluster, member) {
  const [url = ''] = member.clientUrls;
  const hasConsole = !member.isObserved && /^https?:\/\/[^/]+$/.test(url);
  const href = member.isObserved ? link('charts', { member: member.id }) : `${url}/console/`;
  return [
    h(member.isObserved || hasConsole ? 'a.name' : 'span.name', { href }, member.name),
    ' ',
    member === cluster.leader && badge('Leader', 'accent'),
    member.isLearner && badge(isReplica(member) ? 'Replica' : 'Learner'),
    h('div.muted.small', member.error ?? url),
    member.status && h('div.muted.small.narrow-only', versionOf(member)),
    replicaLag(member),
  ];
}

/** @param {Cluster} cluster @param {Member} member */
function stateBadge(cluster, member) {
  if (member.clientUrls.length === 0) return badge('Never started', 'warning');
  if (member.status?.leader === '') return badge('No leader', 'problem');
  const isUp = cluster.isUp(member);
  if (isUp === undefined) return badge('Unknown');
  return isUp ? badge('Up', 'good') : badge('Unreachable', 'problem');
}

/** @param {Member} member */
function versionOf({ status }) {
  if (!status) return UNKNOWN;
  return status.etcdppVersion ? `etcd++ ${status.etcdppVersion}` : `etcd ${status.version}`;
}

/** @param {Cluster} cluster */
function membersCard(cluster) {
  const committed = Math.max(...cluster.answering.map((member) => member.status?.committed ?? 0));
  const note =
    cluster.isServedByMember &&
    cluster.members.length > 1 &&
    'A member shows only its own figures; etcdctl console shows those of all.';
  return card(
    { title: 'Members', note },
    table('Members', cluster.members, [
      ['Member', (member) => nameCell(cluster, member), 'wide'],
      ['State', (member) => stateBadge(cluster, member)],
      ['ID', ({ id }) => h('code', id), 'extra'],
      ['Version', versionOf, 'extra'],
      [
        'Entries behind',
        ({ status }) => orUnknown(status && Math.max(0, committed - status.applied), format.number),
        'number.extra',
      ],
      ['Database', ({ status }) => orUnknown(status?.dbBytes, format.bytes), 'number'],
      [
        'WAL sync, p99',
        (member) => orUnknown(slowestSyncs(member), format.duration),
        'number.extra',
      ],
      [
        'Uptime',
        (member) =>
          orUnknown(totalsOf(member).startedAt, (at) =>
            format.duration(Math.max(0, Math.round(Date.now() / 1000 - at))),
          ),
        'number.extra',
      ],
    ]),
  );
}

/** @type {import('./visit.js').View} */
export function overviewView(visit) {
  const { cluster, doctor } = visit;
  visit.redrawOnPoll();
  return () => [
    heading('Overview', ['Cluster ', h('code', cluster.id)]),
    verdictBanner(verdictOn(cluster, doctor)),
    // Without an answer, the last figures would look like present ones.
    !cluster.error && [tiles(cluster, doctor.report?.findings ?? []), membersCard(cluster)],
    !isFailure(cluster.error, 'offline') && doctorCard(visit),
  ];
}
