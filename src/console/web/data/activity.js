// Joins and ranks the members' lists of clients, keys, watches and requests.
import { readFromAll } from './cluster.js';
import { newestFirst, readClients, readRequests, readWatches } from './pages.js';

/** @import { Cluster } from './cluster.js' */
/** @import { Certificate, Client } from './pages.js' */
/** @typedef {{ calls: number, bytes: number }} Sampled */

/** @param {Client} client */
const loadOf = ({ per_second: rate }) => rate.busy_us + rate.waited_us;

/** A row that moves many bytes ranks with one that has many calls. @param {Sampled} row */
const weightOf = ({ calls, bytes }) => calls + bytes / 16_384;

/** @param {Certificate} row */
const urgencyOf = (row) => (row.cause ? 3 : row.fault ? 2 : Number(row.has_older_ca ?? false));

/** @param {Certificate} a @param {Certificate} b */
const mostUrgentFirst = (a, b) =>
  urgencyOf(b) - urgencyOf(a) || (a.expires ?? '').localeCompare(b.expires ?? '');

/**
 * Adds up the numbers in two objects of the same shape, at any depth.
 * @template {object} T @param {T} a @param {T} b @returns {T}
 */
function sumOf(a, b) {
  const sums = new Map(Object.entries(a));
  for (const [name, value] of Object.entries(b)) {
    const other = sums.get(name);
    if (other === undefined) sums.set(name, value);
    else if (typeof value === 'number') sums.set(name, other + value);
    else if (typeof value === 'object') sums.set(name, sumOf(other, value));
  }
  return /** @type {T} */ (Object.fromEntries(sums));
}

/**
 * Makes one row of those that several members have for the same subject.
 * @template {{ member: string }} Row @param {Row[]} rows @param {(row: Row) => string} subjectOf
 * @param {(row: Row) => number} rank
 */
const addedUp = (rows, subjectOf, rank) =>
  [...Map.groupBy(rows, subjectOf).values()]
    .map((same) => ({ ...same.reduce(sumOf), member: same.map((row) => row.member).join(', ') }))
    .sort((a, b) => rank(b) - rank(a));

/**
 * The members' samples cover different times, so only their rates can be added.
 * @template {Sampled} Row @param {Row[]} rows @param {number} sampledMs
 */
const perSecond = (rows, sampledMs) =>
  rows.map((row) => ({
    ...row,
    calls: (1000 * row.calls) / sampledMs,
    bytes: (1000 * row.bytes) / sampledMs,
  }));

/** Each row names its members. @param {Cluster} cluster */
export async function readActivity(cluster) {
  const { pages, gaps } = await readFromAll(cluster, async (id) => {
    const [usage, watching, slow, deleted] = await Promise.all([
      readClients(id),
      readWatches(id),
      readRequests('slow', id),
      readRequests('deleted', id),
    ]);
    return { usage, watching, slow, deleted };
  });
  /** @template Row @param {(page: typeof pages[number]['page']) => Row[]} rowsOf */
  const joined = (rowsOf) =>
    pages.flatMap(({ member, page }) =>
      rowsOf(page).map((row) => ({ ...row, member: member.name })),
    );
  const clients = joined(({ usage }) => usage.clients);
  const prefixes = joined(({ usage }) => perSecond(usage.prefixes, usage.sampled_ms));
  const keys = joined(({ usage }) => perSecond(usage.keys, usage.sampled_ms));
  const certificates = joined(({ usage }) => [
    ...(usage.rejected ?? []),
    ...(usage.certificates ?? []),
  ]);
  return {
    gaps,
    certificates: certificates.sort(mostUrgentFirst),
    clients: addedUp(clients, ({ client }) => client, loadOf),
    prefixes: addedUp(prefixes, (row) => [row.client, row.method, row.prefix].join('\n'), weightOf),
    keys: addedUp(keys, ({ key }) => key, weightOf),
    watchCount: pages.reduce((sum, { page }) => sum + page.watching.count, 0),
    watches: joined(({ watching }) => watching.watches)
      .filter((watch) => watch.revisions_behind > 0 || watch.stopped_reading)
      .sort((a, b) => b.revisions_behind - a.revisions_behind),
    slow: newestFirst(joined(({ slow }) => slow.records)),
    deletions: newestFirst(joined(({ deleted }) => deleted.records)),
  };
}
