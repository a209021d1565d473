// The requests to the host of the page; console.h lists them. A login lasts as long as the tab.
import { fromArray, toArray, toQuery, toText } from '../base/bytes.js';
import { Message } from '../base/protobuf.js';
import { secret } from './secret.js';

/** @import { Bytes } from '../base/bytes.js' */

const TIMEOUT_MS = 60_000;
/** The limit of the polls. `etcdctl console` gives up on a member before that. */
export const POLL = { timeoutMs: 4000 };

/**
 * @typedef {'login' | 'secret' | 'denied' | 'compacted' | 'learner' | 'missing' | 'offline'
 *   | 'other'} FailureKind
 */

export class Failure extends Error {
  /** @param {string} message @param {FailureKind} kind */
  constructor(message, kind) {
    // The cause of a timeout says more than the timeout.
    super(message.replace(/^context deadline exceeded \((.*)\)$/, '$1'));
    this.kind = kind;
  }
}

/** @param {unknown} error @param {FailureKind} kind */
export const isFailure = (error, kind) => error instanceof Failure && error.kind === kind;

/** @param {unknown} error */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));

/** @param {string} text @returns {FailureKind} */
function kindOf(text) {
  if (/user name is empty|invalid auth token|revision of auth store is old/.test(text))
    return 'login';
  if (text.startsWith('Open the whole URL')) return 'secret';
  if (text.endsWith('permission denied')) return 'denied';
  if (text.endsWith('not supported for learner')) return 'learner';
  return text.endsWith('has been compacted') ? 'compacted' : 'other';
}

export const session = {
  get token() {
    return sessionStorage.getItem('token') ?? '';
  },
  /** @returns {Bytes} */
  get user() {
    return sessionStorage.getItem('user') ?? '';
  },
  /** @param {Bytes} user @param {string} token */
  begin(user, token) {
    sessionStorage.setItem('user', user);
    sessionStorage.setItem('token', token);
  },
  end() {
    this.begin('', '');
  },
  /** Makes the member forget the login, too. */
  async logOut() {
    const forgotten = send('logout', { method: 'POST', ...POLL });
    this.end();
    await forgotten.catch(() => {});
  },
};

/** @typedef {RequestInit & { timeoutMs?: number }} Options */

/** @param {string} path @param {Options} options */
async function send(path, { timeoutMs = TIMEOUT_MS, ...options }) {
  const headers = new Headers({ 'X-Etcd-Console': secret.value ?? '1' });
  if (session.token) headers.set('Authorization', session.token);
  try {
    const signal = AbortSignal.timeout(timeoutMs);
    const response = await fetch(`api/${path}`, { ...options, headers, signal });
    return { response, body: new Uint8Array(await response.arrayBuffer()) };
  } catch {
    throw new Failure('The program that served this page does not answer.', 'offline');
  }
}

/**
 * If the host refuses the tab's secret, the request is sent once more with that of another tab.
 * @param {string} path @param {Options} options
 */
async function exchange(path, options) {
  const answer = await send(path, options);
  const isRefused =
    answer.response.status === 403 && kindOf(toText(fromArray(answer.body))) === 'secret';
  secret.note(!isRefused);
  if (!isRefused) return answer;
  await secret.borrow();
  return send(path, options);
}

/**
 * @param {string} path @param {Record<string, Bytes | number | undefined>} parameters
 * @param {Options} options
 */
export async function get(path, parameters = {}, options = {}) {
  const { response, body } = await exchange(`${path}?${toQuery(parameters)}`, options);
  const text = new TextDecoder().decode(body);
  if (response.ok) return text;
  throw new Failure(text.trim(), response.status === 404 ? 'missing' : kindOf(text.trim()));
}

/**
 * @param {string} method @param {Bytes} request
 * @param {{ member?: string, timeoutMs?: number }} options Without a member, any may answer.
 */
export async function call(method, request, { member, timeoutMs } = {}) {
  const { response, body } = await exchange(`call/${method}?${toQuery({ member })}`, {
    method: 'POST',
    body: toArray(request),
    timeoutMs,
  });
  if (response.headers.get('Grpc-Status') === '0') return new Message(fromArray(body));
  const text = toText(fromArray(body)).trim();
  throw new Failure(text, kindOf(text));
}
