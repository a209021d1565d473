// The findings of `etcdctl doctor`, as a card of the overview.
import { h } from '../base/dom.js';
import * as format from '../base/format.js';
import { currentDiagnosis, faultInPoll, MAX_REPORT_AGE_MS } from '../data/health.js';
import { readDiagnosis } from '../data/pages.js';
import { badge, button, card, command, manual, whenLoaded } from './widgets.js';

/** @import { Diagnosis, Finding } from '../data/pages.js' */

/** @param {Finding} finding */
function findingItem({ severity, text, only_if: condition, commands = [], manual: page }) {
  return h(
    'div.finding',
    badge(severity === 'problem' ? 'Problem' : 'Warning', severity),
    h(
      'div',
      h('p', text),
      condition && h('p', `If ${condition}:`),
      commands.map(command),
      page && manual(page),
    ),
  );
}

/** @param {Diagnosis} diagnosis */
function report({ findings, passed, skipped }) {
  const checks = (
    /** @type {string} */ label,
    /** @type {string} */ summary,
    /** @type {string[]} */ names,
  ) =>
    names.length > 0 &&
    h(
      'div.finding',
      badge(label, label === 'OK' ? 'good' : 'plain'),
      h(
        'details',
        h('summary', summary),
        h(
          'ul.muted',
          names.map((name) => h('li', name)),
        ),
      ),
    );
  return [
    findings.map(findingItem),
    checks('OK', `${format.count(passed.length, 'check')} passed`, passed),
    checks(
      'Skipped',
      `${format.count(skipped.length, 'check')} could not run`,
      skipped.map(({ check, reason }) => `${check}: ${reason}`),
    ),
  ];
}

const referral = () =>
  card(
    { title: 'Doctor' },
    h(
      'div.padded',
      h('p.muted', 'This command examines the disks, links, clocks and clients of all members:'),
      command('etcdctl doctor'),
    ),
  );

/**
 * The doctor runs when the view opens, when the polls show something else, on request, and in time
 * to replace its report before that is outdated. Returns a function that gives the card.
 * @param {import('./visit.js').Visit} visit
 */
export function doctorCard(visit) {
  const { cluster } = visit;
  if (cluster.isServedByMember) return referral;
  const polled = () => faultInPoll(cluster)?.title;
  const read = async () => {
    const before = polled();
    const diagnosis = await readDiagnosis();
    if (polled() === before) cluster.examination = { diagnosis, time: Date.now() };
    return diagnosis;
  };
  const examine = () => ({ title: polled(), time: Date.now(), loading: visit.load(read) });
  let last = examine();
  const examineNow = () => {
    cluster.examination = undefined;
    last = examine();
    visit.redraw();
  };
  return () => {
    const hasChanged = last.title !== polled();
    if (hasChanged || last.loading.error) cluster.examination = undefined;
    const isDue = hasChanged || Date.now() - last.time > MAX_REPORT_AGE_MS / 2;
    if (isDue && (last.loading.value || last.loading.error)) last = examine();
    const diagnosis = currentDiagnosis(cluster);
    const { error } = last.loading;
    const note = diagnosis
      ? `Examined at ${format.clock(diagnosis.facts.time_s * 1000)}`
      : !error && 'It observes all members for 5 seconds.';
    const controls = button('Examine again', examineNow);
    return card(
      { title: 'Doctor', note, controls },
      whenLoaded({ value: diagnosis, error }, report),
    );
  };
}
