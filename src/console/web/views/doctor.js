// The findings of `etcdctl doctor`, as a card of the overview.
import { h } from '../base/dom.js';
import * as format from '../base/format.js';
import { verdictOn } from '../data/health.js';
import { readDiagnosis } from '../data/pages.js';
import { badge, button, card, command, manual, whenLoaded } from './widgets.js';

/** @import { Diagnosis, Finding } from '../data/pages.js' */

/** @param {Finding} finding */
function findingItem({ severity, text, only_if: condition, commands = [], manual: page }) {
  return h(
    'div.finding',
    {},
    badge(severity === 'problem' ? 'Problem' : 'Warning', severity),
    h(
      'div',
      {},
      h('p', {}, text),
      condition && h('p', {}, `If ${condition}:`),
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
      {},
      badge(label, label === 'OK' ? 'good' : 'plain'),
      h(
        'details',
        {},
        h('summary', {}, summary),
        h(
          'ul.muted',
          {},
          names.map((name) => h('li', {}, name)),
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

/**
 * The doctor runs when the view opens, when the verdict changes, and on request.
 * @param {import('./visit.js').Visit} visit
 */
export function doctorCard(visit) {
  const { cluster } = visit;
  if (cluster.isServedByMember) {
    return () =>
      card(
        { title: 'Doctor' },
        h(
          'div.padded',
          {},
          h(
            'p.muted',
            {},
            'This command examines the disks, links, clocks and clients of all members:',
          ),
          command('etcdctl doctor'),
        ),
      );
  }
  let verdict = verdictOn(cluster).title;
  let diagnosis = visit.load(readDiagnosis);
  const examine = () => {
    verdict = verdictOn(cluster).title;
    diagnosis = visit.load(readDiagnosis);
  };
  const examineNow = () => {
    examine();
    visit.redraw();
  };
  return () => {
    if ((diagnosis.value || diagnosis.error) && verdict !== verdictOn(cluster).title) examine();
    const note = diagnosis.value
      ? `Examined at ${format.clock(diagnosis.value.facts.time_s * 1000)}`
      : !diagnosis.error && 'It observes all members for 5 seconds.';
    return card(
      { title: 'Doctor', note, controls: button('Examine again', examineNow) },
      whenLoaded(diagnosis, report),
    );
  };
}
