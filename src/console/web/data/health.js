// Sums up the last poll and the doctor's last report in one verdict. The doctor looks deeper, but
// takes seconds.
import { isFailure, messageOf } from './api.js';
import { currentSamples } from './cluster.js';
import {
  WITNESS_SECTION,
  checkAlone,
  checkArchive,
  checkArchiveDamage,
  checkCertificates,
  checkCondition,
  checkFreeSpace,
  checkMtu,
  checkProgress,
  checkProtection,
  checkQuota,
  checkReplicaLag,
  gravest,
} from './member_health.js';
import { witnessOf } from './metrics.js';

/** @import { Cluster, Member } from './cluster.js' */
/** @import { MemberCheck } from './member_health.js' */
/** @import { Sample } from './metrics.js' */
/**
 * `manual` is a section of docs/emergencies/troubleshooting.md, or "PAGE#SECTION". The tone is
 * `plain` if nothing is wrong as far as the page sees, but it sees only one member of several.
 * @typedef {{ tone: 'good' | 'plain' | 'warning' | 'problem', title: string, text: string,
 *   manual?: string }} Verdict
 * @typedef {(cluster: Cluster) => Verdict | undefined} Check
 */

export const MAX_REPORT_AGE_MS = 60_000;

/** @param {{ name: string }[]} members */
const namesOf = (members) => new Intl.ListFormat('en').format(members.map(({ name }) => name));

/** Applies a check to the metrics of each member. @param {MemberCheck} check @returns {Check} */
const onEachMember = (check) => (cluster) =>
  gravest(
    cluster.answering.map((member) => {
      const sample = currentSamples(member).at(-1);
      return sample && check(member.name, sample);
    }),
  );

/**
 * Returns the gravest state that a member reports of its witness, if any does.
 * @param {Cluster} cluster
 */
export function gravestWitness({ answering }) {
  const reports = answering.flatMap((member) => {
    const witness = witnessOf(currentSamples(member).at(-1));
    return witness ? [{ ...witness, name: member.name }] : [];
  });
  const inState = (/** @type {string} */ wanted) => reports.find(({ state }) => state === wanted);
  return inState('alone') ?? inState('unprotected') ?? inState('paired');
}

/** @type {Check} */
function checkConnection({ error, answering, observed }) {
  if (!error && answering.length > 0) return undefined;
  const text = error ? messageOf(error) : (observed.at(0)?.error ?? 'No member has started.');
  const title = isFailure(error, 'offline') ? 'Disconnected' : 'No answer';
  return { tone: 'problem', title, text };
}

/** @type {Check} */
function checkLeader(cluster) {
  if (cluster.leader) return undefined;
  const voters = cluster.members.filter((member) => !member.isLearner);
  const down = voters.filter((member) => cluster.isUp(member) === false);
  const witness = gravestWitness(cluster);
  // The member that cannot be reached may be continuing alone, so the quorum may not be lost.
  if (witness?.state === 'unprotected' && down.length > 0) {
    const text =
      `Writes and linearizable reads fail on ${witness.name}, which does not continue alone: ` +
      `${witness.reason}. Start ${namesOf(down)}, or repair the network.`;
    return { tone: 'problem', title: 'No leader', text, manual: WITNESS_SECTION };
  }
  const quorum = witness ? 1 : Math.floor(voters.length / 2) + 1;
  const hasQuorum = voters.length - down.length >= quorum;
  const advice = hasQuorum
    ? 'An election usually takes a few seconds.'
    : `The cluster needs ${quorum} of its ${voters.length} voting members. ` +
      `Start ${namesOf(down)}, or repair the network.`;
  return {
    tone: 'problem',
    title: hasQuorum ? 'No leader' : 'No quorum',
    manual: 'no-leader',
    text: `Writes and linearizable reads fail. ${advice}`,
  };
}

/** @type {Check} */
function checkAlarms({ answering }) {
  const errors = answering.flatMap((member) => member.status?.errors ?? []).join();
  if (errors.includes('alarm:CORRUPT')) {
    const text = 'The alarm CORRUPT is raised: the data of the members differs.';
    return { tone: 'problem', title: 'Data differs', text, manual: 'ask-the-doctor' };
  }
  if (!errors.includes('alarm:NOSPACE')) return undefined;
  const text = 'The alarm NOSPACE is raised, so puts fail. Free some space, or raise the quota.';
  return { tone: 'problem', title: 'Database full', text, manual: 'database-full' };
}

/** @param {Member} from @param {Member} to @param {Sample[]} samples */
const connects = (from, to, samples = currentSamples(from).slice(-1)) =>
  samples.some(({ tables }) => tables.peers?.get(to.id) === 1);

/** A voter that the other members still reach is no danger to the quorum. @type {Check} */
function checkMembers(cluster) {
  const down = cluster.members.filter((member) => cluster.isUp(member) === false);
  if (down.length === 0) return undefined;
  const lacksVoter = down.some(
    (member) => !member.isLearner && !cluster.answering.some((other) => connects(other, member)),
  );
  return {
    tone: lacksVoter ? 'problem' : 'warning',
    title: 'Degraded',
    manual: 'a-member-does-not-answer',
    text: `${namesOf(down)} cannot be reached. The cluster still has a leader.`,
  };
}

/** A link counts as broken if two polls in a row say so. @type {Check} */
function checkLinks({ answering }) {
  for (const from of answering) {
    const samples = currentSamples(from).slice(-2);
    const missed = answering.filter((to) => to !== from && !connects(from, to, samples));
    if (samples.length < 2 || missed.length === 0) continue;
    return {
      tone: from.isLearner || missed.every((to) => to.isLearner) ? 'warning' : 'problem',
      title: 'Broken link',
      manual: 'members-do-not-reach-each-other',
      text: `${from.name} cannot connect to the peer port of ${namesOf(missed)}.`,
    };
  }
  return undefined;
}

/** @type {Check} */
function checkArchiveWriter({ members }) {
  const recent = members.map((member) => currentSamples(member).slice(-3));
  if (recent.some((samples) => samples.length < 3)) return undefined;
  const writes = recent.flat().map(({ totals }) => totals.writesArchive);
  if (writes.includes(1) || !writes.includes(0)) return undefined;
  const text = 'No member writes the archive.';
  return { tone: 'warning', title: 'Archive fails', text, manual: 'ask-the-doctor' };
}

/** Most checks need the metrics. @type {Check} */
function checkMetrics({ answering }) {
  const member = answering.find(({ metricsError }) => metricsError);
  if (!member) return undefined;
  const text = `The metrics of ${member.name} cannot be read: ${member.metricsError}`;
  return { tone: 'warning', title: 'Incomplete', text };
}

const CHECKS = [
  checkConnection,
  checkLeader,
  checkAlarms,
  onEachMember(checkCondition),
  onEachMember(checkAlone),
  checkMembers,
  onEachMember(checkProgress),
  onEachMember(checkMtu),
  checkLinks,
  onEachMember(checkFreeSpace),
  onEachMember(checkCertificates),
  onEachMember(checkArchive),
  checkArchiveWriter,
  onEachMember(checkArchiveDamage),
  onEachMember(checkQuota),
  onEachMember(checkProtection),
  onEachMember(checkReplicaLag),
];

/** Returns what is wrong according to the last poll, if anything is. @param {Cluster} cluster */
export const faultInPoll = (cluster) => gravest(CHECKS.map((check) => check(cluster)));

/** Returns the doctor's last report, unless it is outdated. @param {Cluster} cluster */
export function currentDiagnosis({ examination }) {
  const isCurrent = examination && Date.now() - examination.time < MAX_REPORT_AGE_MS;
  return isCurrent ? examination.diagnosis : undefined;
}

/** Says what was found to be well, and what was not checked. @param {Cluster} cluster */
function verdictWithoutFault(cluster) {
  const { members, leader, isServedByMember } = cluster;
  const pair = gravestWitness(cluster) ? ' Either voter can continue alone.' : '';
  const state =
    members.length === 1
      ? 'The only member is up and has no alarm. It takes three members to survive a failure.'
      : `All ${members.length} members are up, ${leader?.name} leads, and there is no alarm.` +
        pair;
  if (isServedByMember && members.length > 1) {
    const text =
      `${state} This member knows only its own condition. Not checked: the data, disks, ` +
      'certificates, links and archive of the others; etcdctl doctor examines them.';
    return /** @type {Verdict} */ ({ tone: 'plain', title: 'This member is well', text });
  }
  const skipped = currentDiagnosis(cluster)?.skipped.map(({ check }) => check);
  const gaps = skipped ?? ['the speed of disks and links', 'clocks', 'clients'];
  const text = gaps.length > 0 ? `${state} Not checked: ${gaps.join(', ')}.` : state;
  return /** @type {Verdict} */ ({ tone: 'good', title: 'Healthy', text });
}

/** Returns the gravest fault that the last poll or the doctor shows. @param {Cluster} cluster */
export function verdictOn(cluster) {
  const finding = currentDiagnosis(cluster)?.findings.at(0);
  const found = finding && { tone: finding.severity, title: 'Needs attention', text: finding.text };
  return (
    gravest([faultInPoll(cluster), found, checkMetrics(cluster)]) ?? verdictWithoutFault(cluster)
  );
}
