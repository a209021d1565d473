// The checks that need only the metrics of one member. Their limits are those of the doctor and of
// packaging/monitoring/alerts.yaml.
import * as format from '../base/format.js';
import { labelThatIsSet, witnessOf } from './metrics.js';

/** @import { Verdict } from './health.js' */
/** @import { Sample } from './metrics.js' */
/** @typedef {(name: string, sample: Sample) => Verdict | undefined} MemberCheck */

export const QUOTA_WARNING_SHARE = 0.8;
export const MAX_ARCHIVE_DELAY_S = 10;
export const WITNESS_SECTION = 'docs/operate/two-machines.md#states';
const MAX_REPLICA_LAG_S = 10;
const MAX_WAL_WAIT_S = 5;
const WAL_SEGMENT_BYTES = 64_000_000;
const EXPIRY_NOTICE_S = 7 * 86_400;
const EVENT_NOTICE_S = 3600;

/** @param {(Verdict | undefined)[]} verdicts */
export const gravest = (verdicts) =>
  verdicts.find((verdict) => verdict?.tone === 'problem') ?? verdicts.find(Boolean);

/** @type {MemberCheck} */
export function checkCondition(name, { tables, totals }) {
  const condition = labelThatIsSet(tables.conditions);
  if (condition === 'differs') {
    const text = `${name} holds other data than the majority, and may have the only copy of it.`;
    return { tone: 'problem', title: 'Data differs', text, manual: 'a-member-is-fenced' };
  }
  if (condition && condition !== 'sound') {
    const text = `${name} reports the condition "${condition}".`;
    return { tone: 'problem', title: 'Damaged member', text, manual: 'ask-the-doctor' };
  }
  if (!totals.isDisputed) return undefined;
  const text = `${name} and another member hold different data.`;
  return { tone: 'problem', title: 'Data differs', text, manual: 'ask-the-doctor' };
}

/** @type {MemberCheck} */
export function checkAlone(name, sample) {
  const witness = witnessOf(sample);
  if (witness?.state !== 'alone') return undefined;
  const text =
    `${name} has been alone since ${format.moment(witness.since)}, ` +
    `so new writes have one copy: ${witness.reason}.`;
  return { tone: 'problem', title: 'Alone', text, manual: WITNESS_SECTION };
}

/** @type {MemberCheck} */
export function checkProtection(name, sample) {
  const witness = witnessOf(sample);
  if (witness?.state !== 'unprotected') return undefined;
  const text =
    `${name} is unprotected, ` + `so the loss of a member may stop the cluster: ${witness.reason}.`;
  return { tone: 'problem', title: 'Unprotected', text, manual: WITNESS_SECTION };
}

/** @type {MemberCheck} */
export function checkReplicaLag(name, { totals: { replicaLagSeconds = 0 } }) {
  if (replicaLagSeconds < MAX_REPLICA_LAG_S) return undefined;
  // "+Inf" is read as NaN.
  const text = Number.isFinite(replicaLagSeconds)
    ? `The replica ${name} had all writes ${format.duration(replicaLagSeconds)} ago. ` +
      'A switch to it would lose the later writes.'
    : `The lag of the replica ${name} is unknown, because it has not caught up since its start. ` +
      'A switch to it may lose any number of writes.';
  const manual = 'docs/operate/second-site.md#watch-the-lag';
  return { tone: 'warning', title: 'Replica lags', text, manual };
}

/** @type {MemberCheck} */
export function checkProgress(name, { totals: { walWaitingSeconds = 0, isStalled } }) {
  if (walWaitingSeconds > MAX_WAL_WAIT_S) {
    const waited = format.duration(walWaitingSeconds);
    const text = `A write has waited ${waited} for the disk of ${name}.`;
    return { tone: 'problem', title: 'Disk hangs', text, manual: 'a-slow-disk' };
  }
  if (!isStalled) return undefined;
  const text = `${name} is behind, and applies no entries. Check the MTU of its network.`;
  return { tone: 'problem', title: 'Stalled', text, manual: 'heartbeats-pass-but-entries-do-not' };
}

/** @type {MemberCheck} */
export function checkMtu(name, { time, totals: { losesLargePackets, mtuHandoverAt } }) {
  const fault = { title: 'Large packets lost', manual: 'heartbeats-pass-but-entries-do-not' };
  const advice = 'Check the MTU of its network.';
  if (losesLargePackets) {
    const text = `${name} is not ready: its link to the leader loses large packets. ${advice}`;
    return { ...fault, tone: 'problem', text };
  }
  if (!mtuHandoverAt || time / 1000 - mtuHandoverAt >= EVENT_NOTICE_S) return undefined;
  const text = `${name} gave up the lead in the last hour, as large packets were lost. ${advice}`;
  return { ...fault, tone: 'warning', text };
}

/** @type {MemberCheck} */
export function checkFreeSpace(name, { tables, totals: { dbBytes = 0, quotaBytes = 0 } }) {
  return gravest(
    [...(tables.freeBytes ?? [])].map(([volume, free]) => {
      const growth = volume === 'wal' ? 0 : Math.max(0, quotaBytes - dbBytes);
      if (free >= 2 * WAL_SEGMENT_BYTES + growth) return undefined;
      const isFull = free < WAL_SEGMENT_BYTES;
      const need = isFull || growth === 0 ? 'the WAL' : 'a database as large as its quota';
      return {
        tone: isFull ? 'problem' : 'warning',
        title: isFull ? 'Disk full' : 'Little disk space',
        manual: 'disk-full',
        text: `A disk of ${name} has only ${format.bytes(free)} free, too little for ${need}.`,
      };
    }),
  );
}

/** A CA that is only trusted may be a leftover that nobody needs. @type {MemberCheck} */
export function checkCertificates(name, { tables, time }) {
  /** @param {Map<string, number> | undefined} table @param {string} what */
  const check = (table, what, isNeeded = true) =>
    [...(table?.values() ?? [])].map((expiresAt) => {
      const left = expiresAt - time / 1000;
      if (!(left < EXPIRY_NOTICE_S)) return undefined; // "+Inf" is read as NaN.
      const when = left > 0 ? `expires in ${format.duration(left)}` : 'has expired';
      return /** @type {Verdict} */ ({
        tone: isNeeded && left <= 0 ? 'problem' : 'warning',
        title: left > 0 ? 'Certificate expires' : 'Certificate expired',
        text: `${what} of ${name} ${when}.`,
        manual: 'ask-the-doctor',
      });
    });
  return gravest([
    ...check(tables.certificates, 'A certificate'),
    ...check(tables.issuers, 'A CA certificate'),
    ...check(tables.trustedCas, 'A CA certificate', false),
  ]);
}

/** @type {MemberCheck} */
export function checkArchive(name, { totals }) {
  const { archiveBehindSeconds: behind = 0, foreignHistories, sharesArchive } = totals;
  const faults = [
    foreignHistories && `The archive of ${name} has data that this cluster lacks.`,
    behind > MAX_ARCHIVE_DELAY_S &&
      `${name} has stored nothing restorable in the archive for ${format.duration(behind)}.`,
    sharesArchive === 0 && `${name} does not see the files of the archive's writer.`,
  ];
  const text = faults.find(Boolean);
  if (!text) return undefined;
  return { tone: 'problem', title: 'Archive fails', text, manual: 'ask-the-doctor' };
}

/** Damage whose time is unknown may be recent. @type {MemberCheck} */
export function checkArchiveDamage(name, { time, totals: { archiveDamages, archiveDamagedAt } }) {
  const isOld = archiveDamagedAt && time / 1000 - archiveDamagedAt >= EVENT_NOTICE_S;
  if (!archiveDamages || isOld) return undefined;
  const text =
    `${name} found damaged or missing objects in the archive. ` +
    'Run etcdutl archive check to see what is lost.';
  return { tone: 'warning', title: 'Archive damaged', text, manual: 'ask-the-doctor' };
}

/** Go's etcd does not reuse free pages once its file has reached the quota. @type {MemberCheck} */
export function checkQuota(
  name,
  { tables, totals: { dbBytes = 0, dbInUseBytes = 0, quotaBytes = 0 } },
) {
  const isEtcdpp = tables.conditions !== undefined;
  const share = (isEtcdpp ? dbInUseBytes : dbBytes) / quotaBytes;
  if (quotaBytes <= 0 || share <= QUOTA_WARNING_SHARE) return undefined;
  const text = `The database of ${name} uses ${format.percent(share)} of its quota.`;
  return { tone: 'warning', title: 'Almost full', text, manual: 'database-full' };
}
