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

  await t.test('compares only a bounded number of lines', async () => {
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
    assert.equal(await lineDiff(lines(1001, 'a'), lines(1000, 'b')), null);
  });

  await t.test('gives the verdict that the metrics of three members call for', async () => {
    // The text is added to the metrics of `b`, whose link to `c` is in the state `link`.
    const verdictWith = (text, link = 1) =>
      page.evaluate(
        async ([extra, state]) => {
          const { Cluster } = await import('/console/data/cluster.js');
          const { verdictOn } = await import('/console/data/health.js');
          const { parseSample } = await import('/console/data/metrics.js');
          const members = [...'abc'].map((id) => {
            const lines = [...'abc'].map(
              (to) => `etcd_network_active_peers{Remote="${to}"} ${id + to === 'bc' ? state : 1}`,
            );
            const sample = parseSample([...lines, id === 'b' ? extra : ''].join('\n'), 1e9);
            const status = { leader: 'a', term: 1, errors: [] };
            const samples = [sample, sample, sample];
            return { id, name: id, clientUrls: [id], isObserved: true, status, samples };
          });
          const { tone, title } = verdictOn(Object.assign(new Cluster(), { members }));
          return `${tone}: ${title}`;
        },
        [text, link],
      );
    assert.equal(await verdictWith('', 0), 'problem: Broken link');
    const quota = 'etcd_server_quota_backend_bytes 2e9';
    const damage = 'etcdpp_archive_damage_found_total 1';
    for (const [text, verdict] of [
      ['etcdpp_tls_issuer_expiry_time_seconds{use="peer"} +Inf', 'good: Healthy'],
      ['etcdpp_tls_issuer_expiry_time_seconds{use="peer"} 1.1e6', 'warning: Certificate expires'],
      ['etcdpp_tls_issuer_expiry_time_seconds{use="peer"} 9e5', 'problem: Certificate expired'],
      ['etcdpp_tls_trusted_ca_expiry_time_seconds{use="peer"} 9e5', 'warning: Certificate expired'],
      [`${quota}\netcdpp_volume_free_bytes{volume="wal"} 1e9`, 'good: Healthy'],
      [`${quota}\netcdpp_volume_free_bytes{volume="data"} 1e9`, 'warning: Little disk space'],
      ['etcdpp_volume_free_bytes{volume="wal"} 3e6', 'problem: Disk full'],
      ['etcdpp_archive_active 1\netcdpp_archive_shared 0', 'problem: Archive fails'],
      ['etcdpp_archive_active 0', 'warning: Archive fails'],
      ['etcdpp_condition{condition="damaged"} 1', 'problem: Damaged member'],
      ['etcdpp_condition{condition="differs"} 1', 'problem: Data differs'],
      ['etcdpp_wal_write_waiting_seconds 6', 'problem: Disk hangs'],
      ['etcdpp_stalled 1', 'problem: Stalled'],
      ['etcdpp_large_packets_lost 1', 'problem: Large packets lost'],
      ['etcdpp_mtu_handover_time_seconds 996401', 'warning: Large packets lost'],
      ['etcdpp_mtu_handover_time_seconds 996400', 'good: Healthy'],
      [damage, 'warning: Archive damaged'],
      [`${damage}\netcdpp_archive_damage_found_time_seconds 996401`, 'warning: Archive damaged'],
      [`${damage}\netcdpp_archive_damage_found_time_seconds 996400`, 'good: Healthy'],
    ])
      assert.equal(await verdictWith(text), verdict, text);
  });

  await t.test('gives the verdict that the witness of two members calls for', async () => {
    // A member without metrics does not answer.
    const verdictWith = (leader, ...texts) =>
      page.evaluate(
        async ([leaderId, pages]) => {
          const { Cluster } = await import('/console/data/cluster.js');
          const { verdictOn } = await import('/console/data/health.js');
          const { parseSample } = await import('/console/data/metrics.js');
          const members = [...'ab'].map((id, at) => {
            const samples = [parseSample(pages[at] ?? '', 1e9)];
            const status = pages[at] && { leader: leaderId, term: 1, errors: [] };
            return { id, name: id, clientUrls: [id], isObserved: true, status, samples };
          });
          const { title, text } = verdictOn(Object.assign(new Cluster(), { members }));
          return `${title}: ${text}`;
        },
        [leader, texts],
      );
    const witness = (state, reason = '') =>
      [
        ...['idle', 'paired', 'alone', 'unprotected'].map(
          (one) => `etcdpp_witness_state{state="${one}"} ${Number(one === state)}`,
        ),
        'etcdpp_witness_problem{reason="the members have not paired yet"} 0',
        reason && `etcdpp_witness_problem{reason="${reason}"} 1`,
        'etcdpp_witness_since_time_seconds 1.7e+09',
      ].join('\n');
    const [idle, paired] = [witness('idle'), witness('paired')];
    const alone = witness('alone', 'the other member is absent or behind');
    const loser = witness('unprotected', 'the other member has won the ticket');
    const failing = witness('unprotected', 'the storage fails');
    for (const [expected, leader, ...texts] of [
      [/^Healthy: .* Either voter can continue alone/, 'a', paired, paired],
      [/^Healthy: .* no alarm\. Not checked/, 'a', idle, idle],
      [/^Unprotected: b is .*: the storage fails\.$/, 'a', paired, failing],
      [/^Alone: a has been alone since 2023-11-1.*absent or behind\.$/, 'a', alone],
      [/^Alone: b /, 'b', loser, alone],
      [/^No leader: .*An election/, '', alone],
      [/^No leader: .*An election/, '', paired],
      [/^No leader: .*won the ticket\. Start b/, '', loser],
      [/^No quorum: .*needs 2 of its 2/, '', idle],
      [/^Healthy/, 'a', idle, 'etcdpp_replica_lag_seconds 9'],
      [/^Replica lags: The replica b .* 10 s ago/, 'a', idle, 'etcdpp_replica_lag_seconds 10'],
      [/^Replica lags: The lag of .* b is unknown/, 'a', idle, 'etcdpp_replica_lag_seconds +Inf'],
    ])
      assert.match(await verdictWith(leader, ...texts), expected);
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
