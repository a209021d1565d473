// Keeps the doctor's report up to date, and words it as a verdict. The page has no checks of its
// own: its polls only show when a report has become outdated.
import * as format from '../base/format.js';
import { isFailure, messageOf } from './api.js';
import { currentSamples } from './cluster.js';
import { readDiagnosis } from './pages.js';

/** @import { Cluster } from './cluster.js' */
/** @import { Diagnosis } from './pages.js' */
/**
 * The tone is `plain` if the health is not known, or only that of some members.
 * @typedef {{ tone: 'good' | 'plain' | 'warning' | 'problem', title: string, text: string,
 *   manual?: string }} Verdict
 */

const EXAMINATION_PAUSE_MS = 10_000;
const RETRY_PAUSE_MS = 2000;
const MAX_REPORT_AGE_MS = 30_000;

/** The doctor's verdict may change with any of these. @param {Cluster} cluster */
const symptomsOf = ({ members }) =>
  JSON.stringify(
    members.map((member) => [
      member.id,
      member.isLearner,
      member.status?.leader,
      member.status?.errors,
      [...(currentSamples(member).at(-1)?.tables.peers ?? [])],
    ]),
  );

export class Doctor {
  /** @type {Diagnosis | undefined} */
  report;
  /** It says why the last examination failed. @type {unknown} */
  error;
  #cluster;
  #isExamining = false;
  #symptoms = '';
  #nextSymptoms = '';
  #endedAt = 0;

  /** @param {Cluster} cluster */
  constructor(cluster) {
    this.#cluster = cluster;
  }

  get isOutdated() {
    const isOld = Date.now() - this.#endedAt > MAX_REPORT_AGE_MS;
    return isOld || this.#symptoms !== symptomsOf(this.#cluster);
  }

  /** Marks the report as outdated, and also the one that is under way. */
  distrust() {
    this.#symptoms = this.#nextSymptoms = '';
  }

  /** Returns whether there is a new outcome. It never runs twice at a time. */
  async examineIfDue() {
    const age = Date.now() - this.#endedAt;
    const isDue = this.error ? age > RETRY_PAUSE_MS : this.isOutdated || age > EXAMINATION_PAUSE_MS;
    if (!isDue || this.#isExamining) return false;
    this.#isExamining = true;
    this.#nextSymptoms = symptomsOf(this.#cluster);
    try {
      [this.report, this.error] = [await readDiagnosis(), undefined];
    } catch (error) {
      [this.report, this.error] = [undefined, error];
    }
    [this.#isExamining, this.#symptoms, this.#endedAt] = [false, this.#nextSymptoms, Date.now()];
    return true;
  }
}

/** @param {string[]} names */
const listed = (names) => new Intl.ListFormat('en').format(names);

/** @param {Diagnosis} report */
export const timeOf = (report) => format.clock(report.facts.time_s * 1000);

/** @param {Cluster} cluster @param {Diagnosis} report @returns {Verdict} */
function verdictWithoutFault({ members, leader }, { skipped, unexamined }) {
  const state =
    members.length === 1
      ? 'The only member is up and has no alarm. It takes three members to survive a failure.'
      : `All ${members.length} members are up, ${leader?.name} leads, and there is no alarm.`;
  if (unexamined.length > 0) {
    const text =
      `${state} This member knows only its own condition. ` +
      `To examine ${listed(unexamined)}, run etcdctl doctor or etcdctl console.`;
    return { tone: 'plain', title: 'This member is well', text };
  }
  const gaps = skipped.map(({ check }) => check).join(', ');
  return { tone: 'good', title: 'Healthy', text: gaps ? `${state} Not checked: ${gaps}.` : state };
}

/** @param {Cluster} cluster @param {Doctor} doctor @returns {Verdict} */
export function verdictOn(cluster, { report, error, isOutdated }) {
  if (isFailure(cluster.error, 'offline'))
    return { tone: 'problem', title: 'Disconnected', text: cluster.explainSilence() };
  if (error) return { tone: 'warning', title: 'Not examined', text: messageOf(error) };
  const finding = report?.findings.at(0);
  if (report && finding && finding.severity !== 'advice') {
    const { severity: tone, text, manual } = finding;
    const age = isOutdated ? ` (Found at ${timeOf(report)}; examining again.)` : '';
    return { tone, title: tone === 'problem' ? 'Problem' : 'Warning', text: text + age, manual };
  }
  if (cluster.error) return { tone: 'problem', title: 'No answer', text: messageOf(cluster.error) };
  if (report && !isOutdated && !cluster.isStale) return verdictWithoutFault(cluster, report);
  const last = report ? `The report of ${timeOf(report)} is outdated. ` : '';
  return { tone: 'plain', title: 'Examining…', text: `${last}The doctor needs a few seconds.` };
}
