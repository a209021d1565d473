// A small gRPC client that fills a member with any bytes. It shares no code with the console.
import { once } from 'node:events';
import http2 from 'node:http2';
import net from 'node:net';

function varint(value) {
  const bytes = [];
  for (; value >= 128; value = Math.floor(value / 128)) bytes.push(128 + (value % 128));
  return Buffer.from([...bytes, value]);
}

/** Encodes pairs of a field number and a number, a text or a Buffer. */
export function message(fields) {
  return Buffer.concat(
    fields.flatMap(([number, value]) => {
      if (typeof value === 'number') return [varint(number * 8), varint(value)];
      const bytes = Buffer.from(value);
      return [varint(number * 8 + 2), varint(bytes.length), bytes];
    }),
  );
}

export class Grpc {
  token = '';

  /** `from` is the client's own loopback address. */
  constructor(url, from = '127.0.0.1') {
    const { hostname: host, port } = new URL(url);
    const createConnection = () => net.connect({ host, port, localAddress: from, noDelay: true });
    this.session = http2.connect(url, { createConnection }).on('error', () => {});
  }

  /** Starts a call with one message. Nobody reads the returned stream yet. */
  start(method, ...fields) {
    const body = message(fields);
    const head = Buffer.alloc(5);
    head.writeUInt32BE(body.length, 1);
    const stream = this.session.request({
      ':method': 'POST',
      ':path': `/etcdserverpb.${method}`,
      'content-type': 'application/grpc',
      ...(this.token && { token: this.token }),
    });
    stream.write(Buffer.concat([head, body]));
    return stream;
  }

  async call(method, ...fields) {
    const stream = this.start(method, ...fields);
    const status = {};
    for (const event of ['response', 'trailers'])
      stream.on(event, (more) => Object.assign(status, more));
    await once(stream.end().resume(), 'close');
    if (status['grpc-status'] !== '0') throw new Error(`${method}: ${status['grpc-message']}`);
  }

  put(key, value, lease = 0) {
    return this.call('KV/Put', [1, key], [2, value], [3, lease]);
  }

  /** Writes pairs of a key and a value in one transaction. */
  putAll(pairs) {
    const operation = ([key, value]) => [
      2,
      message([
        [
          2,
          message([
            [1, key],
            [2, value],
          ]),
        ],
      ]),
    ];
    return this.call('KV/Txn', ...pairs.map(operation));
  }

  /** Keeps `parallel` calls in flight, until the returned function is called. */
  flood(parallel, request) {
    let isOver = false;
    const loops = Array.from({ length: parallel }, async () => {
      while (!isOver) await request(this);
    });
    return async () => {
      isOver = true;
      await Promise.all(loops);
    };
  }
}
