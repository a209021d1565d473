// The pages that only etcd++ has, and the doctor's report. docs/internals/pages.md
// describes their fields. Keys and names in them have Go's escapes, except in the page of space.
import { get, POLL } from './api.js';

/** @import { Bytes } from '../base/bytes.js' */
/**
 * @typedef {{ keys: number, revisions: number, bytes: number, current_bytes: number }} Space
 * @typedef {{ prefix: string, limit_bytes?: number, used_bytes?: number, newest_bytes?: number,
 *   error?: string }} Quota
 * @typedef {{ requests: number, errors: number, bytes_received: number, bytes_sent: number,
 *   busy_us: number, waited_us: number }} Usage
 * @typedef {{ client: string, connections: number, methods: Record<string, number>, total: Usage,
 *   per_second: Usage }} Client
 * @typedef {{ use: string, host: string, name?: string, issuer?: string, expires?: string,
 *   connections?: number, fault?: string, has_older_ca?: boolean, is_revoked?: boolean,
 *   cause?: string, count?: number }} Certificate
 * @typedef {{ calls: number, keys: number, bytes: number }} Load
 * @typedef {{ client: string, key: string, range_end: string, revisions_behind: number,
 *   unsent_bytes: number, stopped_reading: boolean }} Watch
 * @typedef {{ time: string, client?: string, host?: string, method: string, error?: string,
 *   operations?: { type: string, key?: string, range_end?: string }[], lease?: string,
 *   subject?: string, revision?: number, deleted?: number, deleted_keys?: string[],
 *   took_us: number, turn_us: number, raft_us: number, queue_us: number,
 *   work_us: number, key_unconfirmed?: boolean }} RequestRecord
 * @typedef {{ severity: 'problem' | 'warning' | 'advice', check: string, text: string,
 *   only_if?: string, commands?: string[], manual?: string }} Finding
 * @typedef {{ findings: Finding[], passed: string[], skipped: { check: string, reason: string }[],
 *   unexamined: string[], facts: { time_s: number } }} Diagnosis
 */

/** @returns {Promise<{ program: 'etcd' | 'etcdctl', user?: string }>} */
export const readHost = async () => JSON.parse(await get('host', {}, POLL));

/** @returns {Promise<Diagnosis>} */
export const readDiagnosis = async () => JSON.parse(await get('doctor'));

/**
 * @param {string} member @param {Bytes} prefix
 * @returns {Promise<{ groups: (Space & { prefix: string })[], others: Space, quotas?: Quota[] }>}
 */
export const readSpace = async (member, prefix) =>
  JSON.parse(await get('page/space', { member, prefix }));

/**
 * @param {string} member
 * @returns {Promise<{ clients: Client[], sampled_ms: number, keys: (Load & { key: string })[],
 *   prefixes: (Load & { client: string, method: string, prefix: string })[],
 *   certificates?: Certificate[], rejected?: Certificate[] }>}
 */
export const readClients = async (member) => JSON.parse(await get('page/clients', { member }));

/**
 * @param {string} member
 * @returns {Promise<{ count: number, behind: number, watches: Watch[] }>}
 */
export const readWatches = async (member) => JSON.parse(await get('page/watches', { member }));

/**
 * @param {'slow' | 'changed' | 'deleted'} list @param {string} member @param {Bytes} [key]
 * @returns {Promise<{ since: string, records: RequestRecord[] }>}
 */
export async function readRequests(list, member, key) {
  const lines = (await get(`page/${list}`, { member, key, limit: 50 })).trim().split('\n');
  const [head, ...records] = lines.map((line) => JSON.parse(line));
  return { since: head.complete_since, records };
}

/** @template {RequestRecord} R @param {R[]} records */
export const newestFirst = (records) =>
  records.sort((a, b) => Date.parse(b.time) - Date.parse(a.time));
