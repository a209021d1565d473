// Turns the members' samples into the lines of the charts.
import * as format from '../base/format.js';
import { POLL_MS } from './cluster.js';
import { quantile, rate } from './metrics.js';

/** @import { Sample } from './metrics.js' */
/**
 * A line has a value for each sample, which is NaN where nothing is known.
 * @typedef {{ label: string, values: number[] }} Line
 * @typedef {(samples: Sample[]) => Line[]} Lines
 */
/**
 * `lines` are those of one member. The chart of all members has the title `overlay.title`, and for
 * each member the first of `overlay.lines`. Both default to the figure's own.
 * @typedef {{ title: string, unit: (value: number) => string, lines: Lines,
 *   overlay?: { title?: string, lines?: Lines }, isWhole?: boolean, whenEmpty?: string }} Figure
 */

const MAX_METHODS = 5;
const SAMPLES_PER_QUANTILE = 5;
/** A longer pause between two samples is a gap: the tab was hidden, or the member was away. */
export const GAP_MS = 5 * POLL_MS;

/**
 * @param {string} label @param {Sample[]} samples @param {number} span
 * @param {(before: Sample, after: Sample) => number} derive It gets samples that are `span` apart.
 * @returns {Line}
 */
function derivedLine(label, samples, span, derive) {
  const values = samples.map((sample, at) =>
    at === 0 ? NaN : derive(samples[Math.max(0, at - span)], sample),
  );
  return { label, values };
}

/** @param {Record<string, string>} totals @returns {Lines} */
const gauges = (totals) => (samples) =>
  Object.entries(totals).map(([label, name]) => ({
    label,
    values: samples.map((sample) => sample.totals[name] ?? NaN),
  }));

/** @param {Record<string, string>} totals @returns {Lines} */
const rates = (totals) => (samples) =>
  Object.entries(totals).map(([label, name]) =>
    derivedLine(label, samples, 1, (before, after) => rate(before, after, (s) => s.totals[name])),
  );

/** @param {string} table @param {number[]} percents @returns {Lines} */
const quantiles = (table, percents) => (samples) =>
  percents.map((percent) =>
    derivedLine(`p${percent}`, samples, SAMPLES_PER_QUANTILE, (before, after) =>
      quantile(before, after, table, percent / 100),
    ),
  );

/**
 * The busiest methods are sorted by name, so that they keep their colours.
 * @type {Lines}
 */
function methods(samples) {
  const calls = (/** @type {string} */ method) => (/** @type {Sample} */ sample) =>
    sample.tables.methods?.get(method) ?? 0;
  const [first, last] = [samples[0], samples[samples.length - 1]];
  return [...(last?.tables.methods?.keys() ?? [])]
    .map((method) => ({ method, increase: Math.abs(calls(method)(last) - calls(method)(first)) }))
    .filter(({ increase }) => increase > 0)
    .sort((a, b) => b.increase - a.increase)
    .slice(0, MAX_METHODS)
    .map(({ method }) => method)
    .sort()
    .map((method) =>
      derivedLine(method, samples, 1, (before, after) => rate(before, after, calls(method))),
    );
}

/** @param {Sample} sample */
const traffic = ({ totals }) => (totals.receivedBytes ?? NaN) + (totals.sentBytes ?? NaN);

/** @type {Lines} */
const totalTraffic = (samples) => [
  derivedLine('All', samples, 1, (before, after) => rate(before, after, traffic)),
];

/** @type {Figure[]} */
export const FIGURES = [
  {
    title: 'Requests by method',
    unit: (value) => `${format.number(value)}/s`,
    lines: methods,
    overlay: { title: 'Requests', lines: rates({ All: 'requests' }) },
  },
  {
    title: 'Request latency',
    unit: format.duration,
    lines: quantiles('requestSeconds', [50, 99]),
    overlay: { title: 'Request latency, p99', lines: quantiles('requestSeconds', [99]) },
    whenEmpty: 'No reads or writes in the last 10 s, or the member is older than etcd 3.7',
  },
  {
    title: 'WAL sync latency',
    unit: format.duration,
    lines: quantiles('syncSeconds', [50, 99]),
    overlay: { title: 'WAL sync latency, p99', lines: quantiles('syncSeconds', [99]) },
    whenEmpty: 'No writes in the last 10 s',
  },
  {
    title: 'Client traffic',
    unit: (value) => `${format.bytes(value)}/s`,
    lines: rates({ Received: 'receivedBytes', Sent: 'sentBytes' }),
    overlay: { title: 'Client traffic, in and out', lines: totalTraffic },
  },
  {
    title: 'Database size',
    unit: format.bytes,
    lines: gauges({ File: 'dbBytes', 'In use': 'dbInUseBytes' }),
  },
  {
    title: 'Watches',
    unit: format.number,
    lines: gauges({ All: 'watches', Behind: 'slowWatches' }),
    isWhole: true,
  },
  {
    title: 'CPU',
    unit: format.percent,
    lines: rates({ 'Of one core': 'cpuSeconds' }),
    overlay: { title: 'CPU, of one core' },
  },
  { title: 'Memory', unit: format.bytes, lines: gauges({ Resident: 'residentBytes' }) },
];
