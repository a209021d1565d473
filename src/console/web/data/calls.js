// etcd's gRPC methods. The field numbers are those of src/proto.
import { asBytes, encode } from '../base/protobuf.js';
import { call, POLL } from './api.js';

/** @import { Bytes } from '../base/bytes.js' */
/** @typedef {Awaited<ReturnType<typeof status>>} Status */
/** @typedef {Awaited<ReturnType<typeof range>>['kvs'][number]} KeyValue */
/** @typedef {{ key: Bytes, end: Bytes, access: string }} Grant */

const ACCESSES = ['Read', 'Write', 'Read and write'];
const LEASE_DIGITS = 16;

export async function memberList() {
  const response = await call('Cluster/MemberList', '', POLL);
  return {
    clusterId: response.message(1).id(1),
    answeredBy: response.message(1).id(2),
    members: response
      .messages(2)
      .map((member) => ({
        id: member.id(1),
        name: member.text(2) || member.id(1),
        clientUrls: member.texts(4),
        isLearner: member.number(5) !== 0,
      })),
  };
}

/** @param {string} member */
export async function status(member) {
  const wantsEtcdppVersion = encode({ 100: true });
  const response = await call('Maintenance/Status', wantsEtcdppVersion, { member, ...POLL });
  return {
    answeredBy: response.message(1).id(2),
    revision: response.message(1).number(3),
    version: response.text(2),
    dbBytes: response.number(3),
    leader: response.id(4),
    committed: response.number(5),
    term: response.number(6),
    applied: response.number(7),
    errors: response.texts(8),
    dbInUseBytes: response.number(9),
    etcdppVersion: response.text(100),
  };
}

/**
 * The read is serializable, so that it works without a quorum. With `keysOnly` there are no leases.
 * A key can be read again at its `readAt`, even if the revision of its last write is compacted.
 * @param {{ key: Bytes, end?: Bytes, limit?: number, revision?: number,
 *   keysOnly?: boolean }} selection
 */
export async function range({ key, end, limit, revision, keysOnly }) {
  const request = encode({ 1: key || '\0', 2: end, 3: limit, 4: revision, 7: true, 8: keysOnly });
  const response = await call('KV/Range', request);
  const readAt = revision || response.message(1).number(3);
  return {
    revision: readAt,
    count: response.number(4),
    kvs: response
      .messages(2)
      .map((kv) => ({
        key: kv.bytes(1),
        created: kv.number(2),
        modified: kv.number(3),
        version: kv.number(4),
        value: kv.bytes(5),
        lease: kv.id(6),
        readAt,
      })),
  };
}

/**
 * Replays a key's deletions. `deletedAt` is the revision of the last one, or 0. `compactedAt` is
 * set instead if the history does not reach back to `revision`.
 * @param {Bytes} key @param {number} revision
 */
export async function replayDeletions(key, revision) {
  const withoutPuts = '\0';
  const request = encode({ 1: encode({ 1: key, 3: revision, 5: withoutPuts }) });
  const response = await call('Watch/Watch', request);
  const deletedAt = response.messages(11).at(-1)?.message(2).number(3) ?? 0;
  return { deletedAt, compactedAt: response.number(5) };
}

/** Returns the ids with leading zeros, as etcdctl prints them. */
export async function leaseList() {
  const leases = (await call('Lease/LeaseLeases', '')).messages(2);
  return leases.map((lease) => lease.id(1).padStart(LEASE_DIGITS, '0'));
}

/**
 * Both numbers are seconds; `remaining` is negative for an expired lease.
 * @param {string} lease @param {{ withKeys?: boolean }} options
 */
export async function timeToLive(lease, { withKeys } = {}) {
  const request = encode({ 1: BigInt(`0x${lease}`), 2: withKeys });
  const response = await call('Lease/LeaseTimeToLive', request);
  return {
    remaining: response.number(3),
    granted: response.number(4),
    keys: response.all(5).map(asBytes),
  };
}

/** Returns a token. @param {Bytes} user @param {Bytes} password */
export async function authenticate(user, password) {
  return (await call('Auth/Authenticate', encode({ 1: user, 2: password }))).text(2);
}

export const userList = async () => (await call('Auth/UserList', '')).all(2).map(asBytes);

export const roleList = async () => (await call('Auth/RoleList', '')).all(2).map(asBytes);

/** @param {Bytes} user */
export const rolesOf = async (user) =>
  (await call('Auth/UserGet', encode({ 1: user }))).all(2).map(asBytes);

/** @param {Bytes} role @returns {Promise<Grant[]>} */
export async function permissionsOf(role) {
  return (await call('Auth/RoleGet', encode({ 1: role })))
    .messages(2)
    .map((permission) => ({
      key: permission.bytes(2),
      end: permission.bytes(3),
      access: ACCESSES[permission.number(1)] ?? 'Unknown',
    }));
}

/** Returns the ranges that the user's roles may read. @param {Bytes} user */
export async function readGrants(user) {
  const grants = await Promise.all((await rolesOf(user)).map(permissionsOf));
  return grants.flat().filter(({ access }) => access !== 'Write');
}
