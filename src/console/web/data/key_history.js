// Finds the earlier versions of a key: each is the key one revision before its next write.
import { isFailure } from './api.js';
import { range, replayDeletions } from './calls.js';

/** @import { KeyValue } from './calls.js' */

const PAGE_VERSIONS = 20;

/**
 * Returns the revision of the key's last deletion, or 0 if there is none from the revision `since`
 * on. It needs no records of requests, so a restart loses nothing.
 * @param {string} key
 */
export async function lastDeletion(key) {
  for (let since = 1; ;) {
    const { deletedAt, compactedAt } = await replayDeletions(key, since);
    if (compactedAt <= since) return { deletedAt, since };
    since = compactedAt;
  }
}

/**
 * Returns the version before `kv`, or null if there is none or it was compacted.
 * @param {KeyValue} kv @param {{ keysOnly?: boolean }} options
 */
export async function versionBefore({ key, version, modified }, { keysOnly } = {}) {
  if (version === 1) return null;
  try {
    return (await range({ key, revision: modified - 1, keysOnly })).kvs.at(0) ?? null;
  } catch (error) {
    if (isFailure(error, 'compacted')) return null;
    throw error;
  }
}

/**
 * Returns `known`, whose newest version is first, with some more versions. These have no values.
 * @param {KeyValue[]} known
 */
export async function withOlderVersions(known) {
  const versions = [...known];
  while (versions.length < known.length + PAGE_VERSIONS) {
    const older = await versionBefore(versions[versions.length - 1], { keysOnly: true });
    if (!older) return { versions, hasMore: false };
    versions.push(older);
  }
  return { versions, hasMore: versions[versions.length - 1].version > 1 };
}
