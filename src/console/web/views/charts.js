// Answers: how have the load and the speed of the members changed since this tab was opened?
import { h, patch } from '../base/dom.js';
import * as format from '../base/format.js';
import { messageOf } from '../data/api.js';
import { currentSamples, HISTORY_MS } from '../data/cluster.js';
import { FIGURES, GAP_MS } from '../data/series.js';
import { link } from './route.js';
import { heading, memberChoice } from './widgets.js';

/** @import { Cluster, Member } from '../data/cluster.js' */
/** @import { Figure, Line } from '../data/series.js' */
/**
 * A line as it is drawn. `newest` is NaN if the line has no current value.
 * @typedef {{ label: string, points: { x: number, y: number }[], newest: number }} Curve
 */

const MIN_SPAN_MS = 60_000;
const COLOURS = 7;
const ALL_MEMBERS = { id: '', name: 'All members' };
const TICK_STEPS_MS = [15_000, 30_000, 60_000, 120_000, 300_000];

/** @param {string} name */
const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`);

/** Returns up to five ticks at round times. @param {number} from @param {number} to */
function roundTimes(from, to) {
  const step = TICK_STEPS_MS.find((one) => to - from < 5 * one) ?? HISTORY_MS;
  const ticks = [];
  for (let value = Math.ceil(from / step) * step; value <= to; value += step) ticks.push({ value });
  return ticks;
}

/** Rounding gives the samples of one poll the same place, and one tooltip. @param {number} time */
const wholeSecond = (time) => Math.round(time / 1000) * 1000;

/** @param {Figure} figure @param {Member[]} members */
function chartOptions({ unit, isWhole }, members) {
  const times = members.flatMap(({ samples }) => samples.map(({ time }) => wholeSecond(time)));
  const max = times.length > 0 ? Math.max(...times) : Date.now();
  const min = Math.min(...times, max - MIN_SPAN_MS);
  const ticks = { color: colour('muted'), font: { family: colour('sans'), size: 11 } };

  return {
    animation: false,
    maintainAspectRatio: false,
    spanGaps: GAP_MS,
    interaction: { mode: 'nearest', axis: 'x', intersect: false },
    scales: {
      x: {
        type: 'linear',
        min,
        max,
        grid: { display: false, borderColor: colour('border') },
        afterBuildTicks: (/** @type {ChartAxis} */ axis) => {
          axis.ticks = roundTimes(min, max);
        },
        ticks: { ...ticks, maxRotation: 0, callback: format.clock },
      },
      y: {
        min: 0,
        grace: '10%',
        // With equal widths, the times of all charts line up.
        afterFit: (/** @type {ChartAxis} */ axis) => {
          axis.width = 72;
        },
        grid: { color: colour('border'), drawBorder: false, tickLength: 0 },
        ticks: {
          ...ticks,
          display: true,
          maxTicksLimit: 5,
          padding: 8,
          precision: isWhole ? 0 : undefined,
          callback: unit,
        },
      },
    },
    plugins: {
      legend: { display: false },
      tooltip: {
        callbacks: {
          title: (/** @type {ChartPoint[]} */ [point]) => point && format.clock(point.parsed.x),
          label: (/** @type {ChartPoint} */ point) =>
            `${point.dataset.label}: ${unit(point.parsed.y)}`,
        },
      },
    },
  };
}

/** @param {Member} member @param {Line} line @returns {Curve} */
function curveOf(member, { label, values }) {
  const points = values.map((y, at) => ({ x: wholeSecond(member.samples[at].time), y }));
  return {
    label,
    points: points.filter(({ y }) => !Number.isNaN(y)),
    newest: values[currentSamples(member).length - 1] ?? NaN,
  };
}

/** @param {Figure} figure @param {Member[]} members @param {{ isOverlay: boolean }} kind */
function curvesOf(figure, members, { isOverlay }) {
  return members.flatMap((member) => {
    if (!isOverlay) return figure.lines(member.samples).map((line) => curveOf(member, line));
    const [{ values }] = (figure.overlay?.lines ?? figure.lines)(member.samples);
    return curveOf(member, { label: member.name, values });
  });
}

/** @param {Curve[]} curves @param {{ isOverlay: boolean }} kind */
function datasetsOf(curves, { isOverlay }) {
  return curves.map(({ label, points }, place) => ({
    label,
    data: points,
    borderColor: colour(`series-${place % COLOURS}`),
    backgroundColor: `${colour(`series-${place % COLOURS}`)}1a`,
    fill: !isOverlay && curves.length <= 2,
    borderWidth: 2,
    pointRadius: points.length < 4 ? 2 : 0,
  }));
}

/**
 * The legend has the newest values, so it is also the chart's text.
 * @param {Figure} figure @param {Curve[]} curves
 */
function legendOf({ unit, whenEmpty = 'Waiting for samples…' }, curves) {
  if (curves.every(({ newest }) => Number.isNaN(newest))) return h('li.muted', whenEmpty);
  return curves.map(({ label, newest }, place) =>
    h(
      'li',
      h('span.swatch', { style: { background: `var(--series-${place % COLOURS})` } }),
      h('span.muted', label),
      h('strong', Number.isNaN(newest) ? '–' : unit(newest)),
    ),
  );
}

/**
 * A canvas keeps its picture, so the card is made once and then updated.
 * @param {Figure} figure @param {{ isOverlay: boolean }} kind
 */
function chartCard(figure, kind) {
  const title = (kind.isOverlay && figure.overlay?.title) || figure.title;
  const canvas = h('canvas', { role: 'img', 'aria-label': `Chart: ${title}` });
  const legend = h('ul.legend');
  /** @type {Chart | undefined} */
  let chart;
  return {
    element: h(
      'section.card.chart',
      { 'aria-label': title },
      h('h2', title),
      legend,
      h('div.plot', canvas),
    ),
    /** @param {Member[]} members */
    update(members) {
      const curves = curvesOf(figure, members, kind);
      patch(legend, legendOf(figure, curves));
      chart ??= new Chart(canvas, { type: 'line', options: chartOptions(figure, members) });
      const [options, datasets] = [chartOptions(figure, members), datasetsOf(curves, kind)];
      options.scales.y.ticks.display = datasets.some(({ data }) => data.length > 0);
      chart.options = options;
      chart.data.datasets = datasets;
      chart.update();
    },
    destroy: () => chart?.destroy(),
  };
}

/** @param {Cluster} cluster @param {Member[]} members */
function missingSamples(cluster, members) {
  const reasons = members.flatMap(({ name, error, metricsError }) => {
    const reason = error ?? metricsError;
    return reason ? `${name}: ${reason}` : [];
  });
  const lines = cluster.error ? [messageOf(cluster.error)] : reasons;
  if (lines.length === 0) return null;
  const paragraphs = lines.map((line) => h('p', line));
  return h('section.verdict.problem', { role: 'alert' }, h('h2', 'No new samples'), paragraphs);
}

/** @type {import('./visit.js').View} */
export function chartsView(visit) {
  const { cluster } = visit;
  const isOverlay = !visit.params.member && cluster.observed.length > 1;
  const id = isOverlay ? ALL_MEMBERS.id : cluster.choose(visit.params.member)?.id;
  const shownMembers = () => (isOverlay ? cluster.observed : [cluster.choose(id) ?? []].flat());
  const cards = FIGURES.map((figure) => chartCard(figure, { isOverlay }));
  const grid = h(
    'div.charts',
    cards.map(({ element }) => element),
  );
  visit.onPoll = () => {
    visit.redraw();
    for (const { update } of cards) update(shownMembers());
  };
  visit.onEnd = () => cards.forEach(({ destroy }) => destroy());
  // The library needs the size of a canvas, so it starts once the cards are in the document.
  queueMicrotask(visit.onPoll);
  return () => {
    const subject = isOverlay ? ALL_MEMBERS : cluster.choose(id);
    const span = format.duration(HISTORY_MS / 1000);
    return [
      heading(
        'Charts',
        `${subject?.name ?? 'No member'}, for up to ${span} while this tab is visible`,
        memberChoice(cluster, id, (other) => link('charts', { member: other }), [ALL_MEMBERS]),
      ),
      h('div', missingSamples(cluster, shownMembers())),
      grid,
    ];
  };
}
