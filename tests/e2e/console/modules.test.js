// The page's pure modules, in the browser.
import assert from 'node:assert/strict';
import { browserTest } from './support/suite.js';
import { run } from './support/rig.js';

const ALL_BYTES = String.fromCharCode(...Array(256).keys());
const utf8 = (text) => Buffer.from(text).toString('latin1');

browserTest('modules', async ({ t, rig, visit }) => {
  const page = await visit(await rig.member());
  const use =
    (module) =>
    (name, ...values) =>
      page.evaluate(
        async ([path, called, given]) => (await import(path))[called](...given),
        [`/console/${module}.js`, name, values],
      );

  await t.test('shows a key as text that leads back to it', async () => {
    const bytes = use('base/bytes');
    assert.equal(await bytes('shown', `${utf8('é\u202e\n')}\xff\\`), 'é\\u202e\\n\\xff\\\\');
    for (const key of [
      ALL_BYTES,
      '\\x41',
      '\xed\xa0\x80',
      '\xc0\x80',
      utf8('\ufeff😀\u{e0001}\u0085'),
    ]) {
      assert.equal(await bytes('unescaped', await bytes('shown', key)), key);
      assert.deepEqual(await bytes('fromQuery', await bytes('toQuery', { key })), { key });
    }
  });

  await t.test('finds the end of a prefix', async () => {
    for (const [prefix, end] of [
      ['/a/', '/a0'],
      ['a\xff\xff', 'b'],
      ['\xff', '\0'],
      ['', '\0'],
    ])
      assert.equal(await use('base/bytes')('prefixEnd', prefix), end);
  });

  await t.test('quotes words so that Bash reads them back', async () => {
    const words = ['plain', '', "it's", '$(echo a) `echo b` *', '~', ALL_BYTES.slice(1)];
    const line = await use('base/shell')('shellLine', 'printf', '%s\\0', ...words);
    assert.match(line, /^[ -~]+$/);
    assert.equal(await run('bash', ['-c', line], { encoding: 'latin1' }), `${words.join('\0')}\0`);
    assert.equal(await use('base/shell')('shellLine', 'a\0'), null);
  });

  await t.test('indents JSON without changing its values', async () => {
    assert.equal(
      await use('base/json')('indented', ' {"a":9007199254740993,"a":[ ],"b\\":":["{, \\\\"]}'),
      '{\n  "a": 9007199254740993,\n  "a": [],\n  "b\\":": [\n    "{, \\\\"\n  ]\n}',
    );
    const deep = await use('base/json')('indented', '['.repeat(5000) + ']'.repeat(5000));
    assert.ok(deep.length < 30_000);
  });

  await t.test('compares long texts, within a bounded time', async () => {
    const lines = (count, name) =>
      Array.from({ length: count }, (_, at) => `${name}${at}`).join('\n');
    const lineDiff = (before, after) => use('base/line_diff')('lineDiff', before, after);
    const long = lines(5000, 'a');
    const diff = await lineDiff(long, long.replace('\na4\n', '\nb\n'));
    assert.deepEqual(
      diff.map(({ kind, text }) => (kind === 'same' ? text : `${kind} ${text}`)),
      [
        'skipped 1 unchanged line',
        'a1',
        'a2',
        'a3',
        'removed a4',
        'added b',
        'a5',
        'a6',
        'a7',
        'skipped 4992 unchanged lines',
      ],
    );
    const changed = async (before, after) =>
      (await lineDiff(before, after))
        .filter(({ kind }) => kind === 'added')
        .map(({ text }) => text);
    assert.deepEqual(await changed(long, `first\n${long}\nlast`), ['first', 'last']);
    assert.deepEqual(await changed('a\r\nb\r\n', 'a\r\nc\r\n'), ['c']);
    assert.deepEqual(await changed('a\n', 'a\r\n'), ['a\r']);
    assert.equal(await lineDiff(lines(50_000, 'a'), lines(50_000, 'b')), null);
  });

  await t.test('shows a long duration in two units', async () => {
    for (const [seconds, text] of [
      [176, '2 min 56 s'],
      [600, '10 min'],
      [10_680, '2 h 58 min'],
      [255_600, '2 days 23 h'],
    ])
      assert.equal(await use('base/format')('duration', seconds), text);
  });

  await t.test('derives rates and quantiles from metrics', async () => {
    const metrics = (calls, ...buckets) =>
      [
        `grpc_server_msg_received_total{grpc_method="Put"} ${calls}`,
        ...['0.001', '0.002', '+Inf'].map(
          (bound, at) =>
            `etcd_disk_wal_fsync_duration_seconds_bucket{le="${bound}"} ${buckets[at]}`,
        ),
      ].join('\n');
    const derived = await page.evaluate(
      async (texts) => {
        const { parseSample, quantile, rate } = await import('/console/data/metrics.js');
        const [a, b] = texts.map((text, at) => parseSample(text, 2000 * at));
        const requests = ({ totals }) => totals.requests;
        return [
          rate(a, b, requests),
          rate(b, a, requests),
          quantile(a, a, 'syncSeconds', 0.5),
          quantile(a, b, 'syncSeconds', 0.5),
          quantile(a, b, 'syncSeconds', 0.99),
        ];
      },
      [metrics(10, 7, 7, 7), metrics('1.01e+03', 17, 97, 107)],
    );
    assert.deepEqual(derived, [500, NaN, NaN, 0.0015, 0.002]);
  });
});
