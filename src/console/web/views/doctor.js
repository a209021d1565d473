// The findings of the doctor, as a card of the overview.
import { h } from '../base/dom.js';
import * as format from '../base/format.js';
import { timeOf } from '../data/health.js';
import { badge, button, card, command, manual, whenLoaded } from './widgets.js';

/** @import { Diagnosis, Finding } from '../data/pages.js' */

const LABELS = { problem: 'Problem', warning: 'Warning', advice: 'Advice' };

/** @param {Finding} finding */
function findingItem({ severity, text, only_if: condition, commands = [], manual: page }) {
  return h(
    'div.finding',
    badge(LABELS[severity], severity === 'advice' ? 'accent' : severity),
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
function report({ findings, passed, skipped, unexamined }) {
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
    checks('Skipped', `${format.count(unexamined.length, 'member')} not examined`, unexamined),
  ];
}

/** @param {import('./visit.js').Visit} visit */
export function doctorCard({ doctor, poll }) {
  const { report: value, error, isOutdated } = doctor;
  const note = value && `Examined at ${timeOf(value)}${isOutdated ? ', and outdated' : ''}`;
  const controls = button('Examine again', () => {
    doctor.distrust();
    poll();
  });
  return card({ title: 'Doctor', note, controls }, whenLoaded({ value, error }, report));
}
