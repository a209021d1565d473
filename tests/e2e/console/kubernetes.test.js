// The decoder of Kubernetes objects gives the JSON that Go gives.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { press, see, show } from './support/browser.js';
import {
  addWorkloads,
  SECRET_DATA,
  startApiServer,
  WITHOUT_API_SERVER,
} from './support/kubernetes.js';
import { message } from './support/grpc.js';
import { ROOT } from './support/rig.js';
import { browserTest } from './support/suite.js';

const PROGRAM = `${ROOT}build/console/schema`;
const WITHOUT_GO = !fs.existsSync(PROGRAM) && 'Go is missing';

const schemaProgram = (command, input) =>
  execFileSync(PROGRAM, [command], { input, maxBuffer: 2 ** 28, encoding: 'utf8' });
const parseLines = (text) =>
  text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));

/** Numbers become texts, so that large ones are compared exactly. */
const parseExactly = (json) =>
  JSON.parse(
    json.replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.e+-]*/g, (token) =>
      token[0] === '"' ? token : `"number ${token}"`,
    ),
  );

const decodeAll = (page, values) =>
  page.evaluate(async (texts) => {
    const { decodeObject } = await import('/console/kubernetes/decoder.js');
    return texts.map((text) => decodeObject(atob(text), { hidesManagedFields: false }).json);
  }, values);

async function assertDecodedAsInGo(t, page, samples) {
  const decoded = await decodeAll(
    page,
    samples.map(({ stored }) => stored),
  );
  samples.forEach(({ name, json }, at) =>
    assert.deepEqual({ [name]: parseExactly(decoded[at]) }, { [name]: parseExactly(json) }),
  );
  const kinds = new Set(
    samples.map(({ json }) => JSON.parse(json)).map((o) => o.apiVersion + o.kind),
  );
  t.diagnostic(`${samples.length} objects of ${kinds.size} kinds`);
  assert.ok(kinds.size >= 15);
}

browserTest(
  'decodes random objects of every kind',
  async ({ t, rig, visit }) => {
    const checkedIn = fs.readFileSync(`${ROOT}src/console/web/kubernetes/schema.js`, 'utf8');
    assert.ok(schemaProgram('write') === checkedIn, 'run ./dev console schema');
    await assertDecodedAsInGo(
      t,
      await visit(await rig.member()),
      parseLines(schemaProgram('samples')),
    );
  },
  { skip: WITHOUT_GO },
);

browserTest('names unknown fields by their numbers', async ({ rig, visit }) => {
  const stored = (kind, ...fields) =>
    Buffer.concat([
      Buffer.from('k8s\0'),
      message([
        [
          1,
          message([
            [1, 'v1'],
            [2, kind],
          ]),
        ],
        [2, message(fields)],
      ]),
    ]).toString('base64');
  const page = await visit(await rig.member());
  assert.deepEqual(
    await decodeAll(page, [
      stored('ConfigMap', [4, 1], [99, 'new']),
      stored('New', [1, 5], [1, 6]),
    ]),
    [
      '{"kind":"ConfigMap","apiVersion":"v1","metadata":{},"immutable":true,"#99":"new"}',
      '{"kind":"New","apiVersion":"v1","#1":[5,6]}',
    ],
  );
});

browserTest(
  'survives 10,000 damaged values',
  async ({ t, rig, visit }) => {
    const page = await visit(await rig.member());
    const values = parseLines(schemaProgram('samples')).map(({ stored }) => stored);
    const damaged = await page.evaluate(async (texts) => {
      const { readValue } = await import('/console/data/value.js');
      let state = 1;
      const random = (bound) => (state = (state * 48271) % 2147483647) % bound;
      let count = 0;
      for (let round = 0; round < 10_000; round++) {
        const whole = atob(texts[random(texts.length)]);
        const at = 4 + random(whole.length - 4);
        const byte = String.fromCharCode(random(256));
        const rest = [byte + whole.slice(at + 1), byte + whole.slice(at), whole.slice(at + 1), ''];
        const { label, formats } = await readValue({
          key: 'key',
          value: whole.slice(0, at) + rest[Math.max(0, random(6) - 2)],
        });
        if (label.startsWith('Damaged')) count++;
        else JSON.parse(formats.get('Object')());
      }
      return count;
    }, values);
    t.diagnostic(`${damaged} were reported as damaged, and the others gave valid JSON`);
    assert.ok(damaged > 1000 && damaged < 9000);
  },
  { skip: WITHOUT_GO },
);

browserTest(
  'decodes all that an API server stores',
  async ({ t, rig, visit }) => {
    const member = await rig.member();
    await addWorkloads(await startApiServer(rig, [member]));
    const page = await visit(member);
    const stored = await member.ctl('get', '--prefix', '/registry/', '-wjson');
    await assertDecodedAsInGo(t, page, parseLines(schemaProgram('decode', stored)));

    await show(page, 'key?key=/registry/deployments/shop/web&tab=Changes');
    await see(page, /^\+ +"image": "registry.example\/web:1.5.0",$/);
    await show(page, 'key?key=/registry/secrets/shop/web');
    assert.ok(!(await page.content()).includes(SECRET_DATA));
    await press(page, 'Show its data');
    await see(page, SECRET_DATA);
  },
  { skip: WITHOUT_GO || WITHOUT_API_SERVER },
);
