// `etcdctl console` with client certificates, with users, and with Go's etcd.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { card, rowsOf, see, show } from './support/browser.js';
import { enableAuth, freePorts, GO_ETCD, run } from './support/rig.js';
import { browserTest } from './support/suite.js';

const withGo = { skip: !fs.existsSync(GO_ETCD) && 'run tests/compat/build.sh' };

/** Makes a CA and certificates, and returns the flags of a server and of a client with a name. */
async function certificates({ folder }) {
  const make = (name, ...more) =>
    run(
      'openssl',
      [
        'req',
        '-x509',
        '-newkey',
        'ec',
        '-pkeyopt',
        'ec_paramgen_curve:P-256',
        '-nodes',
        '-subj',
        `/CN=${name}`,
        '-keyout',
        `${name}.key`,
        '-out',
        `${name}.crt`,
        ...more,
      ],
      { cwd: folder },
    );
  await make('ca');
  for (const name of ['server', 'root', 'alice'])
    await make(name, '-CA', 'ca.crt', '-CAkey', 'ca.key', '-addext', 'subjectAltName=IP:127.0.0.1');
  return {
    server: [
      `--cert-file=${folder}/server.crt`,
      `--key-file=${folder}/server.key`,
      `--trusted-ca-file=${folder}/ca.crt`,
      '--client-cert-auth',
    ],
    client: (name) => [
      `--cacert=${folder}/ca.crt`,
      `--cert=${folder}/${name}.crt`,
      `--key=${folder}/${name}.key`,
    ],
  };
}

browserTest(
  'shows a mixed cluster with client certificates',
  async ({ rig, visit }) => {
    const { server: flags, client } = await certificates(rig);
    const members = await rig.cluster([{ flags }, { flags }, { flags, program: GO_ETCD }], 'https');
    await members[1].ctl(...client('root'), 'put', '/app/a/b', 'value');
    await members[1].ctl(...client('root'), 'del', '/app/a/b');
    await enableAuth(members[0], ...client('root'));
    assert.match(
      await run('curl', [
        '-s',
        ...client('root').flatMap((flag) => flag.split('=')),
        members[0].console,
      ]),
      /Run `etcdctl console` instead/,
    );

    const page = await visit(await rig.etcdctlConsole([members[0]], ...client('root')));
    await see(page, 'All 3 members are up');
    assert.deepEqual(
      (await rowsOf(page, 'Members')).map((cells) => cells[3].split(' ')[0]),
      ['etcd++', 'etcd++', 'etcd'],
    );
    await see(page, 'checks passed');
    await page.getByRole('link', { name: 'etcd-3' }).click();
    await card(page, 'Memory').getByText(/MB/).waitFor();
    await show(page, 'activity');
    await see(page, "etcd-3 runs Go's etcd");
    const [holder, port, issuer, expires] = (await rowsOf(page, 'Certificates'))[0];
    assert.deepEqual([holder, port, issuer], ['root@127.0.0.1', 'client', 'ca']);
    assert.match(expires, /^\d{4}-\d\d-\d\d /);
    await show(page, 'key?key=/app/a/b');
    assert.match((await rowsOf(page, 'Changed by'))[0][0], /^root@127/);

    const alice = await visit(await rig.etcdctlConsole(members, ...client('alice')));
    await show(alice, 'keys');
    await see(alice, '/app/*');
  },
  withGo,
);

browserTest(
  "shows a cluster that has only Go's etcd",
  async ({ rig, visit }) => {
    const members = await rig.cluster([{ program: GO_ETCD }]);
    await rig.connect(members[0]).putAll([
      ['a/1', ''],
      ['a/2', ''],
      ['b', 'old'],
    ]);
    await members[0].ctl('put', 'b', 'new');
    const page = await visit(await rig.etcdctlConsole(members));
    await see(page, 'Healthy');
    await show(page, 'keys');
    assert.deepEqual(
      (await rowsOf(page, 'Contents')).map((cells) => cells.slice(0, 2)),
      [
        ['a/', '2 keys'],
        ['b', ''],
      ],
    );
    await show(page, 'key?key=b&tab=Changes');
    await see(page, '- old');
    await show(page, 'keys?search=/2');
    await see(page, '1 in 3 keys');
    await members[0].ctl('lease', 'grant', '600');
    await show(page, 'leases');
    assert.equal((await rowsOf(page, 'Leases'))[0][3], '10 min');
    for (const view of ['space', 'activity']) {
      await show(page, view);
      await see(page, 'Only etcd++ records this');
    }
  },
  withGo,
);

browserTest('logs in again when its token has become stale', async ({ rig, visit }) => {
  const member = await rig.member();
  await member.ctl('put', '/app/a/b', 'value');
  await enableAuth(member);
  const page = await visit(await rig.etcdctlConsole([member], '--user=root:root'));
  for (let round = 0; round < 2; round++) {
    await show(page, 'space');
    assert.equal((await rowsOf(page, 'Prefixes'))[0][0], '/app/a/');
    await member.ctl('--user=root:root', 'auth', 'disable');
    await member.ctl('auth', 'enable');
  }
});

browserTest("shows the doctor's finding when the quorum is lost", async ({ rig, visit }) => {
  const members = await rig.cluster([{}, {}, {}]);
  const page = await visit(await rig.etcdctlConsole([members[0], members[2]]));
  await see(page, 'checks passed');
  await Promise.all([members[0].stop(), members[1].stop()]);
  await see(page, 'There is no quorum');
  await card(page, 'Doctor').getByText('Problem', { exact: true }).first().waitFor();
  await card(page, 'Members').getByText('connection refused').first().waitFor();
});

browserTest('outlives its endpoint', async ({ rig, visit }) => {
  const members = await rig.cluster([{}, {}, {}]);
  const page = await visit(await rig.etcdctlConsole([members[0]]));
  await see(page, 'All 3 members are up');
  await members[0].stop();
  await see(page, 'etcd-1 does not answer');
  await members[1].ctl('put', 'a', 'still there');
  await show(page, 'keys');
  await see(page, '1 key');

  const { members: listed } = JSON.parse(
    await members[1].ctl('member', 'list', '-w', 'json', '--hex'),
  );
  await members[1].ctl('member', 'remove', listed.find(({ name }) => name === 'etcd-1').ID);
  await show(page, 'overview');
  await see(page, '2 of 2');
  await see(page, 'checks passed');
  await card(page, 'Doctor').getByText('The cluster has 2 voters').first().waitFor();
});

browserTest('reads the pages from a port that speaks only gRPC', async ({ rig, visit }) => {
  const [port] = await freePorts(1);
  const member = await rig.member(`--listen-client-http-urls=http://127.0.0.1:${port}`);
  await member.ctl('put', '/app/a/b', 'value');
  const page = await visit(await rig.etcdctlConsole([member]));
  await see(page, 'Healthy');
  assert.equal(await page.getByText('Not checked').count(), 0);
  await show(page, 'space');
  assert.equal((await rowsOf(page, 'Prefixes'))[0][0], '/app/a/');
});

browserTest(
  'says so if it cannot read the metrics',
  async ({ rig, visit }) => {
    const [port] = await freePorts(1);
    const flags = [`--listen-client-http-urls=http://127.0.0.1:${port}`];
    const members = await rig.cluster([{ flags, program: GO_ETCD }]);
    const page = await visit(await rig.etcdctlConsole(members));
    await see(page, /Not checked: .*disk.*compaction/);
    assert.equal(await page.getByText('--archive-to turns it on').count(), 0);
    await show(page, 'charts');
    await see(page, 'No new samples');
  },
  withGo,
);

browserTest('examines again, also if the polls show no change', async ({ rig, visit }) => {
  const members = await rig.cluster([{}, {}, {}]);
  const page = await visit(await rig.etcdctlConsole(members));
  await see(page, 'checks passed');
  const all = `--endpoints=${members.map(({ url }) => url).join()}`;
  const listed = JSON.parse(await members[0].ctl('member', 'list', '-wjson', '--hex')).members;
  for (const { ID } of [...listed, ...listed])
    await run(`${process.env.BIN_DIR}/etcdctl`, [all, 'move-leader', ID]);
  await card(page, 'Doctor').getByText('The leader changed').waitFor();
  await page.locator('header').getByText('Warning').waitFor();
});

browserTest('exits with an error if it cannot serve', async ({ rig }) => {
  const member = await rig.member();
  const [unused] = await freePorts(1);
  await assert.rejects(member.ctl('console', '--port=70000'), /--port must be/);
  await assert.rejects(
    member.ctl('console', `--port=${new URL(member.url).port}`),
    /already in use/,
  );
  const words = ['console', `--endpoints=127.0.0.1:${unused}`, '--command-timeout=1s'];
  await assert.rejects(run(`${process.env.BIN_DIR}/etcdctl`, words), /connection refused/);
  await enableAuth(member);
  await assert.rejects(member.ctl('console', '--user=root:wrong'), /authentication failed/);
});
