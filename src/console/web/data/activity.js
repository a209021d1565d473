// Joins and ranks the members' lists of clients, keys, watches and requests.
import { readFromAll } from './cluster.js';
import { newestFirst, readClients, readRequests, readWatches } from './pages.js';

/** @import { Cluster } from './cluster.js' */
/** @import { Client } from './pages.js' */
/** @typedef {{ calls: number, bytes: number, seconds: number }} Sampled */

/** @param {Client} client */
const loadOf = ({ per_second: rate }) => rate.busy_us + rate.waited_us;

/** A row that moves many bytes ranks with one that has many calls. @param {Sampled} row */
const weightOf = ({ calls, bytes, seconds }) => (calls + bytes / 16_384) / seconds;

/** Each row names its member. @param {Cluster} cluster */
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
      rowsOf(page).map((row) => ({
        ...row,
        member: member.name,
        seconds: page.usage.sampled_ms / 1000,
      })),
    );
  return {
    gaps,
    clients: joined(({ usage }) => usage.clients).sort((a, b) => loadOf(b) - loadOf(a)),
    prefixes: joined(({ usage }) => usage.prefixes).sort((a, b) => weightOf(b) - weightOf(a)),
    keys: joined(({ usage }) => usage.keys).sort((a, b) => weightOf(b) - weightOf(a)),
    watchCount: pages.reduce((sum, { page }) => sum + page.watching.count, 0),
    watches: joined(({ watching }) => watching.watches)
      .filter((watch) => watch.revisions_behind > 0 || watch.stopped_reading)
      .sort((a, b) => b.revisions_behind - a.revisions_behind),
    slow: newestFirst(joined(({ slow }) => slow.records)),
    deletions: newestFirst(joined(({ deleted }) => deleted.records)),
  };
}
