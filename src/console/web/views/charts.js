// Answers: how have the load and the speed of a member changed since this tab was opened?
import { h, patch } from '../base/dom.js';
import * as format from '../base/format.js';
import { messageOf } from '../data/api.js';
import { HISTORY_MS } from '../data/cluster.js';
import { FIGURES, GAP_MS } from '../data/series.js';
import { link } from './route.js';
import { heading, memberChoice } from './widgets.js';

/** @import { Sample } from '../data/metrics.js' */
/** @import { Figure, Line } from '../data/series.js' */

const MIN_SPAN_MS = 60_000;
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

/** @param {Figure} figure @param {Sample[]} samples */
function chartOptions({ unit, isWhole }, samples) {
  const max = samples.at(-1)?.time ?? Date.now();
  const min = Math.min(samples.at(0)?.time ?? max, max - MIN_SPAN_MS);
  const ticks = { color: colour('muted'), font: { family: colour('sans'), size: 11 } };

  return {
    animation: false,
    maintainAspectRatio: false,
    spanGaps: GAP_MS,
    interaction: { mode: 'index', intersect: false },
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

/** @param {Line[]} lines @param {Sample[]} samples */
function datasetsOf(lines, samples) {
  return lines.map(({ label, values }, place) => ({
    label,
    data: values.map((y, at) => ({ x: samples[at].time, y })).filter(({ y }) => !Number.isNaN(y)),
    borderColor: colour(`series-${place}`),
    backgroundColor: `${colour(`series-${place}`)}1a`,
    fill: lines.length <= 2,
    borderWidth: 2,
    pointRadius: samples.length < 4 ? 2 : 0,
  }));
}

/**
 * The legend has the newest values, so it is also the chart's text.
 * @param {Figure} figure @param {Line[]} lines
 */
function legendOf({ unit, whenEmpty = 'Waiting for samples…' }, lines) {
  const known = lines.map(({ values }) => !Number.isNaN(values.at(-1) ?? NaN));
  if (!known.includes(true)) return h('li.muted', whenEmpty);
  return lines.map(
    ({ label, values }, place) =>
      known[place] &&
      h(
        'li',
        h('span.swatch', { style: { background: `var(--series-${place})` } }),
        h('span.muted', label),
        h('strong', unit(values[values.length - 1])),
      ),
  );
}

/** A canvas keeps its picture, so the card is made once and then updated. @param {Figure} figure */
function chartCard(figure) {
  const canvas = h('canvas', { role: 'img', 'aria-label': `Chart: ${figure.title}` });
  const legend = h('ul.legend');
  /** @type {Chart | undefined} */
  let chart;
  return {
    element: h(
      'section.card.chart',
      { 'aria-label': figure.title },
      h('h2', figure.title),
      legend,
      h('div.plot', canvas),
    ),
    /** @param {Sample[]} samples */
    update(samples) {
      const lines = figure.lines(samples);
      patch(legend, legendOf(figure, lines));
      chart ??= new Chart(canvas, { type: 'line', options: chartOptions(figure, samples) });
      const [options, datasets] = [chartOptions(figure, samples), datasetsOf(lines, samples)];
      options.scales.y.ticks.display = datasets.some(({ data }) => data.length > 0);
      chart.options = options;
      chart.data.datasets = datasets;
      chart.update();
    },
    destroy: () => chart?.destroy(),
  };
}

/** @type {import('./visit.js').View} */
export function chartsView(visit) {
  const { cluster } = visit;
  const id = cluster.choose(visit.params.member)?.id;
  const cards = FIGURES.map(chartCard);
  const grid = h(
    'div.charts',
    cards.map(({ element }) => element),
  );
  visit.onPoll = () => {
    visit.redraw();
    for (const { update } of cards) update(cluster.choose(id)?.samples ?? []);
  };
  visit.onEnd = () => cards.forEach(({ destroy }) => destroy());
  // The library needs the size of a canvas, so it starts once the cards are in the document.
  queueMicrotask(visit.onPoll);
  return () => {
    const member = cluster.choose(id);
    const error = cluster.error
      ? messageOf(cluster.error)
      : (member?.error ?? member?.metricsError);
    const span = format.duration(HISTORY_MS / 1000);
    return [
      heading(
        'Charts',
        `${member?.name ?? 'No member'}, for up to ${span} while this tab is visible`,
        memberChoice(cluster, id, (other) => link('charts', { member: other })),
      ),
      h(
        'div',
        error &&
          h('section.verdict.problem', { role: 'alert' }, h('h2', 'No new samples'), h('p', error)),
      ),
      grid,
    ];
  };
}
