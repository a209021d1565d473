// Reads a member's /metrics into a small sample, and derives rates and quantiles from two samples.

const TOTALS = {
  etcd_mvcc_db_total_size_in_bytes: 'dbBytes',
  etcd_mvcc_db_total_size_in_use_in_bytes: 'dbInUseBytes',
  etcd_server_quota_backend_bytes: 'quotaBytes',
  etcd_debugging_mvcc_keys_total: 'keys',
  etcd_debugging_mvcc_compact_revision: 'compactRevision',
  etcd_debugging_mvcc_watcher_total: 'watches',
  etcd_debugging_mvcc_slow_watcher_total: 'slowWatches',
  etcd_network_client_grpc_received_bytes_total: 'receivedBytes',
  etcd_network_client_grpc_sent_bytes_total: 'sentBytes',
  etcdpp_archive_active: 'writesArchive',
  etcdpp_archive_behind_seconds: 'archiveBehindSeconds',
  etcdpp_replica_lag_entries: 'replicaLagEntries',
  etcdpp_replica_lag_seconds: 'replicaLagSeconds',
  etcdpp_witness_since_time_seconds: 'witnessSince',
  grpc_server_msg_received_total: 'requests',
  process_cpu_seconds_total: 'cpuSeconds',
  process_resident_memory_bytes: 'residentBytes',
  process_start_time_seconds: 'startedAt',
};

/** Each of these metrics is summed by the values of one label. */
const TABLES = {
  grpc_server_msg_received_total: ['methods', 'grpc_method'],
  etcd_server_request_duration_seconds_bucket: ['requestSeconds', 'le'],
  etcd_disk_wal_fsync_duration_seconds_bucket: ['syncSeconds', 'le'],
  etcd_network_active_peers: ['peers', 'Remote'],
  etcd_server_id: ['ids', 'server_id'],
  etcdpp_witness_problem: ['witnessReasons', 'reason'],
  etcdpp_witness_state: ['witnessStates', 'state'],
};

/**
 * A metric that the member lacks is missing. `time` is in milliseconds since 1970.
 * @typedef {{
 *   time: number,
 *   totals: Record<string, number | undefined>,
 *   tables: Record<string, Map<string, number> | undefined>
 * }} Sample
 */

const totalNames = new Map(Object.entries(TOTALS));
const tableNames = new Map(Object.entries(TABLES));

/** @param {string} page @param {number} time @returns {Sample} */
export function parseSample(page, time) {
  /** @type {Sample} */
  const sample = { time, totals: {}, tables: {} };
  for (const [, metric, labels = '', text] of page.matchAll(/^(\w+)(\{.*\})? (\S+)$/gm)) {
    const total = totalNames.get(metric);
    if (total) sample.totals[total] = (sample.totals[total] ?? 0) + Number(text);
    const [name, label] = tableNames.get(metric) ?? [];
    if (!name) continue;
    const table = (sample.tables[name] ??= new Map());
    // A substring would keep the whole page in memory, so the key is copied.
    const key = [...(labels.match(`[{,]${label}="([^"]*)"`)?.[1] ?? '')].join('');
    table.set(key, (table.get(key) ?? 0) + Number(text));
  }
  return sample;
}

/** Returns the label whose gauge is set. @param {Map<string, number> | undefined} table */
const labelThatIsSet = (table) => [...(table ?? [])].find(([, isSet]) => isSet)?.[0];

/**
 * Returns undefined unless the member has --witness and is one of two voters. The state is
 * "paired", "alone" or "unprotected", and began at the time `since`.
 * @param {Sample | undefined} sample
 */
export function witnessOf(sample) {
  const state = labelThatIsSet(sample?.tables.witnessStates);
  if (!sample || !state || state === 'idle') return undefined;
  const reason = labelThatIsSet(sample.tables.witnessReasons) ?? 'the reason is unknown';
  return { state, reason, since: 1000 * (sample.totals.witnessSince ?? 0) };
}

/**
 * Returns the increase of a counter in a second, or NaN if it is missing or was reset.
 * @param {Sample} before @param {Sample} after @param {(s: Sample) => number | undefined} counter
 */
export function rate(before, after, counter) {
  const increase = (counter(after) ?? NaN) - (counter(before) ?? NaN);
  return increase < 0 ? NaN : (increase * 1000) / (after.time - before.time);
}

/**
 * Estimates a quantile of the events between two samples as Prometheus does. Returns NaN if there
 * were none.
 * @param {Sample} before @param {Sample} after @param {string} table @param {number} share
 */
export function quantile(before, after, table, share) {
  const buckets = [...(after.tables[table] ?? [])]
    .map(([bound, count]) => ({
      bound: bound === '+Inf' ? Infinity : Number(bound),
      count: count - (before.tables[table]?.get(bound) ?? 0),
    }))
    .sort((a, b) => a.bound - b.bound);
  const rank = share * (buckets.at(-1)?.count ?? 0);
  if (rank <= 0) return NaN;
  const at = buckets.findIndex(({ count }) => count >= rank);
  const [lower = { bound: 0, count: 0 }, upper] = [buckets[at - 1], buckets[at]];
  if (upper.bound === Infinity) return lower.bound;
  const within = (rank - lower.count) / (upper.count - lower.count);
  return lower.bound + (upper.bound - lower.bound) * within;
}
