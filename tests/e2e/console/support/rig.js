// A rig owns the servers, connections and files of one test, all on loopback.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import readline from 'node:readline';
import { promisify } from 'node:util';
import { Grpc } from './grpc.js';

export const ROOT = new URL('../../../../', import.meta.url).pathname;
export const GO_ETCD = `${ROOT}build/reference/etcd`;
const ETCDCTL = `${process.env.BIN_DIR}/etcdctl`;

export const run = async (program, words, options) =>
  (await promisify(execFile)(program, words, { maxBuffer: 2 ** 28, ...options })).stdout;

/** Returns ports that were all free at the same time. */
export async function freePorts(count) {
  const servers = Array.from({ length: count }, () => net.createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => server.address().port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}

/** Resolves with the first line of the stream that matches, and discards all later ones. */
function firstLine(stream, pattern) {
  return new Promise((resolve, reject) => {
    let last = '';
    readline
      .createInterface(stream)
      .on('line', (line) => (pattern.test((last = line)) ? resolve(line) : undefined))
      .on('close', () => reject(new Error(`the program has exited: ${last}`)));
  });
}

export class Rig {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'etcdpp-console-'));
  #cleanUps = [() => fs.rmSync(this.folder, { recursive: true })];

  /** The rig closes when the test ends. */
  constructor(test) {
    test?.after(() => this.close());
  }

  async close() {
    while (this.#cleanUps.length > 0) await this.#cleanUps.pop()();
  }

  defer(cleanUp) {
    this.#cleanUps.push(cleanUp);
  }

  /** The kernel ends the program even if the test is killed. `stop` returns its exit status. */
  start(program, words, options) {
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', program, ...words], options);
    const exited = once(child, 'exit');
    const stop = async (signal = 'SIGKILL') => {
      child.kill(signal);
      return (await exited)[0];
    };
    this.defer(stop);
    return { child, stop };
  }

  /** Starts a cluster. Each description may have a `name`, a `program` and `flags`. */
  async cluster(descriptions, scheme = 'http') {
    const ports = await freePorts(2 * descriptions.length);
    const members = descriptions.map((description, at) => ({
      name: `etcd-${at + 1}`,
      program: `${process.env.BIN_DIR}/etcd`,
      flags: [],
      url: `${scheme}://127.0.0.1:${ports[2 * at]}`,
      peerUrl: `http://127.0.0.1:${ports[2 * at + 1]}`,
      ...description,
    }));
    const initial = members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join();
    return Promise.all(members.map((member) => this.#startMember(member, initial)));
  }

  async member(...flags) {
    return (await this.cluster([{ flags }]))[0];
  }

  async #startMember({ name, program, flags, url, peerUrl }, initial) {
    const { child, stop } = this.start(program, [
      `--name=${name}`,
      `--data-dir=${this.folder}/${new URL(url).port}`,
      '--bcrypt-cost=4',
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=${initial}`,
      ...flags,
    ]);
    await firstLine(child.stderr, /ready to serve client requests/);
    const ctl = (...words) =>
      run(ETCDCTL, [`--endpoints=${url}`, '--command-timeout=30s', ...words]);
    return { name, url, pid: child.pid, stop, ctl, console: `${url}/console/` };
  }

  connect(member, from) {
    const client = new Grpc(member.url, from);
    this.defer(() => client.session.destroy());
    return client;
  }

  /** Starts `etcdctl console`. `url` has the secret, and `console` does not. */
  async etcdctlConsole(members, ...flags) {
    const endpoints = members.map(({ url }) => url).join();
    const { child, stop } = this.start(ETCDCTL, ['console', `--endpoints=${endpoints}`, ...flags]);
    const url = await firstLine(child.stdout, /^http:/);
    return { url, console: url.split('#')[0], stop };
  }
}

/** Adds root with the password "root", and alice with the password "alice", who may read /app/. */
export async function enableAuth(member, ...flags) {
  for (const line of [
    'user add root:root',
    'user grant-role root root',
    'user add alice:alice',
    'role add app',
    'role grant-permission app --prefix read /app/',
    'user grant-role alice app',
    'auth enable',
  ])
    await member.ctl(...flags, ...line.split(' '));
}

/** Returns a token from the JSON gateway. */
export async function tokenOf(member, name, password) {
  const body = JSON.stringify({ name, password });
  const response = await fetch(`${member.url}/v3/auth/authenticate`, { method: 'POST', body });
  return (await response.json()).token;
}
