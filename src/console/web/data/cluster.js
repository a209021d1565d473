// What the page knows of the cluster: its members, their status, and 15 minutes of their metrics.
import { fromText } from '../base/bytes.js';
import { get, isFailure, messageOf, POLL, session } from './api.js';
import { memberList, status } from './calls.js';
import { parseSample } from './metrics.js';
import { readHost } from './pages.js';

/** @import { Status } from './calls.js' */
/** @import { Sample } from './metrics.js' */
/**
 * A member is observed if the host can ask it: `etcd` can only ask itself. `error` says why it
 * has no status, and `metricsError` why the last poll has added no sample.
 * @typedef {{ id: string, name: string, clientUrls: string[], isLearner: boolean,
 *   isObserved: boolean, samples: Sample[], status?: Status, error?: string,
 *   metricsError?: string }} Member
 */

export const POLL_MS = 2000;
const MAX_POLL_AGE_MS = POLL_MS + 2 * POLL.timeoutMs;
export const HISTORY_MS = 15 * 60_000;

export class Cluster {
  id = '';
  /** @type {Member[]} */
  members = [];
  /** It says why the last poll failed. @type {unknown} */
  error = null;
  /** @type {Awaited<ReturnType<typeof readHost>> | null} */
  host = null;
  /** The last poll that succeeded ended then. */
  polledAt = 0;

  /** A hidden tab does not poll, so its data is stale without an error. */
  get isStale() {
    return Boolean(this.error) || Date.now() - this.polledAt > MAX_POLL_AGE_MS;
  }
  get isServedByMember() {
    return this.host?.program === 'etcd';
  }
  get user() {
    return this.isServedByMember ? session.user : fromText(this.host?.user ?? '');
  }
  get observed() {
    return this.members.filter((member) => member.isObserved);
  }
  get answering() {
    return this.members.filter((member) => member.status);
  }

  /** The member with the highest term knows best who leads. */
  get leader() {
    const views = this.members.flatMap((member) => (member.status?.leader ? [member.status] : []));
    const newest = views.sort((a, b) => b.term - a.term).at(0);
    return this.members.find((member) => member.id === newest?.leader);
  }

  /** Returns the observed member with this id, or else the best one to ask. @param {string} [id] */
  choose(id) {
    const { leader } = this;
    return (
      this.observed.find((member) => member.id === id) ??
      (leader?.status ? leader : (this.answering.at(0) ?? this.observed.at(0)))
    );
  }

  /** Returns undefined if the page cannot tell. @param {Member} member */
  isUp(member) {
    if (member.clientUrls.length === 0) return false;
    if (member.isObserved) return member.status !== undefined;
    const tables = currentSamples(this.observed.at(0)).at(-1)?.tables;
    return tables && tables.peers?.get(member.id) === 1;
  }

  /** Names the program that served the page, and has stopped answering. */
  explainSilence() {
    const name = this.isServedByMember ? this.observed.at(0)?.name : this.host && 'etcdctl console';
    return name ? `${name}, which served this page, does not answer.` : messageOf(this.error);
  }

  // If the list fails, the known members are still asked, so that the silent ones get their error.
  async poll() {
    try {
      this.host ??= await readHost();
      const [list, known] = await Promise.all([
        memberList().catch((error) => ({ error })),
        Promise.all(this.members.map(observe)),
      ]);
      if ('error' in list) {
        this.members = known;
        if (this.answering.length === 0 || list.error.kind !== 'other') throw list.error;
      } else {
        this.id = list.clusterId;
        this.members = await this.#merged(list, known);
      }
      Object.assign(this, { error: null, polledAt: Date.now() });
    } catch (error) {
      this.error = error;
    }
  }

  /** @param {Awaited<ReturnType<typeof memberList>>} list @param {Member[]} known */
  async #merged({ members, answeredBy }, known) {
    const merged = await Promise.all(
      members.map((listed) => {
        const isObserved = this.isServedByMember
          ? listed.id === answeredBy
          : listed.clientUrls.length > 0;
        const same = known.find((one) => one.id === listed.id && one.isObserved === isObserved);
        return same ? { ...same, ...listed } : observe({ ...listed, isObserved, samples: [] });
      }),
    );
    return merged.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  }
}

/** Returns none if the last poll has added none. @param {Member | undefined} member */
export const currentSamples = (member) =>
  member?.status && !member.metricsError ? member.samples : [];

/** Returns the member with its present status. @param {Member} earlier */
async function observe(earlier) {
  if (!earlier.isObserved) return earlier;
  /** @type {Member} */
  const member = { ...earlier, status: undefined, error: undefined, metricsError: undefined };
  const stranger = 'another member has answered: the endpoint may be a load balancer';
  const [answer, sample] = await Promise.allSettled([
    status(member.id),
    get('page/metrics', { member: member.id }, POLL).then((page) => parseSample(page, Date.now())),
  ]);
  if (answer.status === 'rejected') member.error = messageOf(answer.reason);
  else if (answer.value.answeredBy !== member.id) member.error = stranger;
  else member.status = answer.value;

  member.samples = member.samples.filter(({ time }) => time > Date.now() - HISTORY_MS);
  if (sample.status === 'rejected') member.metricsError = messageOf(sample.reason);
  else if (sample.value.tables.ids?.has(member.id) === false) member.metricsError = stranger;
  else member.samples.push(sample.value);
  return member;
}

/**
 * Reads a page of each member that runs etcd++. It fails only if all of them fail; `gaps` says
 * which members are left out, and why.
 * @template T @param {Cluster} cluster @param {(member: string) => Promise<T>} read
 */
export async function readFromAll(cluster, read) {
  /** @type {{ member: Member, page: T }[]} */
  const pages = [];
  /** @type {string[]} */
  const gaps = [];
  /** @type {unknown[]} */
  const errors = [];
  const members = cluster.observed;
  const outcomes = await Promise.allSettled(members.map((member) => read(member.id)));
  outcomes.forEach((outcome, at) => {
    const member = members[at];
    if (outcome.status === 'fulfilled') {
      pages.push({ member, page: outcome.value });
      return;
    }
    errors.push(outcome.reason);
    const isGo = member.status
      ? !member.status.etcdppVersion
      : isFailure(outcome.reason, 'missing');
    gaps.push(
      isGo
        ? `${member.name} runs Go's etcd, which does not record this.`
        : `${member.name} is missing here: ${messageOf(outcome.reason)}`,
    );
  });
  if (pages.length === 0) throw errors[0];
  return { pages, gaps };
}
