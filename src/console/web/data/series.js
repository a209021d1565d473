// Turns a member's samples into the lines of the charts.
import * as format from '../base/format.js';
import { POLL_MS } from './cluster.js';
import { quantile, rate } from './metrics.js';

/** @import { Sample } from './metrics.js' */
/**
 * A line has the value NaN where nothing is known.
 * @typedef {{ label: string, values: number[] }} Line
 * @typedef {{ title: string, unit: (value: number) => string, lines: (samples: Sample[]) => Line[],
 *   isWhole?: boolean, whenEmpty?: string }} Figure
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

/** @param {Record<string, string>} totals @returns {Figure['lines']} */
const gauges = (totals) => (samples) =>
  Object.entries(totals).map(([label, name]) => ({
    label,
    values: samples.map((sample) => sample.totals[name] ?? NaN),
  }));

/** @param {Record<string, string>} totals @returns {Figure['lines']} */
const rates = (totals) => (samples) =>
  Object.entries(totals).map(([label, name]) =>
    derivedLine(label, samples, 1, (before, after) => rate(before, after, (s) => s.totals[name])),
  );

/** @param {string} table @returns {Figure['lines']} */
const quantiles = (table) => (samples) =>
  [50, 99].map((percent) =>
    derivedLine(`p${percent}`, samples, SAMPLES_PER_QUANTILE, (before, after) =>
      quantile(before, after, table, percent / 100),
    ),
  );

/**
 * The busiest methods are sorted by name, so that they keep their colours.
 * @type {Figure['lines']}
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

/** @type {Figure[]} */
export const FIGURES = [
  { title: 'Requests by method', unit: (value) => `${format.number(value)}/s`, lines: methods },
  {
    title: 'Request latency',
    unit: format.duration,
    lines: quantiles('requestSeconds'),
    whenEmpty: 'No reads or writes in the last 10 s, or the member is older than etcd 3.7',
  },
  {
    title: 'WAL sync latency',
    unit: format.duration,
    lines: quantiles('syncSeconds'),
    whenEmpty: 'No writes in the last 10 s',
  },
  {
    title: 'Client traffic',
    unit: (value) => `${format.bytes(value)}/s`,
    lines: rates({ Received: 'receivedBytes', Sent: 'sentBytes' }),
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
  { title: 'CPU', unit: format.percent, lines: rates({ 'Of one core': 'cpuSeconds' }) },
  { title: 'Memory', unit: format.bytes, lines: gauges({ Resident: 'residentBytes' }) },
];
