// Sums up the last poll in one verdict. The doctor looks deeper, but takes seconds.
import * as format from '../base/format.js';
import { isFailure, messageOf } from './api.js';
import { currentSamples } from './cluster.js';

/** @import { Cluster } from './cluster.js' */
/**
 * `manual` is a section of docs/troubleshooting.md.
 * @typedef {{ tone: 'good' | 'warning' | 'problem', title: string, text: string, manual?: string }
 * } Verdict
 * @typedef {(cluster: Cluster) => Verdict | undefined} Check
 */

export const QUOTA_WARNING_SHARE = 0.8;

/** @param {{ name: string }[]} members */
const namesOf = (members) => new Intl.ListFormat('en').format(members.map(({ name }) => name));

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
  const quorum = Math.floor(voters.length / 2) + 1;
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
  const text = 'The alarm NOSPACE is raised, so puts fail. Delete keys or compact the history.';
  return { tone: 'problem', title: 'Database full', text, manual: 'database-full' };
}

/** @type {Check} */
function checkConditions({ answering }) {
  for (const member of answering) {
    const [condition] =
      [...(currentSamples(member).at(-1)?.tables.conditions ?? [])].find(([, isSet]) => isSet) ??
      [];
    if (condition && condition !== 'sound') {
      const text = `${member.name} reports the condition "${condition}".`;
      return { tone: 'problem', title: 'Damaged member', text, manual: 'ask-the-doctor' };
    }
  }
  return undefined;
}

/** @type {Check} */
function checkMembers(cluster) {
  const down = cluster.members.filter((member) => cluster.isUp(member) === false);
  if (down.length === 0) return undefined;
  return {
    tone: 'warning',
    title: 'Degraded',
    manual: 'a-member-does-not-answer',
    text: `${namesOf(down)} cannot be reached. The cluster still has a leader.`,
  };
}

/** @type {Check} */
function checkQuota({ answering }) {
  for (const member of answering) {
    const { dbBytes = 0, quotaBytes = 0 } = currentSamples(member).at(-1)?.totals ?? {};
    if (quotaBytes > 0 && dbBytes >= QUOTA_WARNING_SHARE * quotaBytes) {
      const share = format.percent(dbBytes / quotaBytes);
      const text = `The database of ${member.name} uses ${share} of its quota.`;
      return { tone: 'warning', title: 'Almost full', text, manual: 'database-full' };
    }
  }
  return undefined;
}

/** The checks of conditions and of the quota need the metrics. @type {Check} */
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
  checkConditions,
  checkMembers,
  checkQuota,
];

/**
 * Returns the result of the first check that fails, or else the doctor's gravest finding.
 * @param {Cluster} cluster @param {import('./pages.js').Finding[]} findings @returns {Verdict}
 */
export function verdictOn(cluster, [finding] = []) {
  for (const check of CHECKS) {
    const verdict = check(cluster);
    if (verdict) return verdict;
  }
  if (finding) return { tone: finding.severity, title: 'Needs attention', text: finding.text };
  const gap = checkMetrics(cluster);
  if (gap) return gap;
  const { members, leader } = cluster;
  const text =
    members.length === 1
      ? 'The only member is up and has no alarm. It takes three members to survive a failure.'
      : `All ${members.length} members are up, ${leader?.name} leads, and there is no alarm.`;
  return { tone: 'good', title: 'Healthy', text };
}
