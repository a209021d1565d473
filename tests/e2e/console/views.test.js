// The overview, the charts, the treemap, the activity and the lists show what the cluster does.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { card, holdCalls, rowsOf, see, settled, show } from './support/browser.js';
import { message } from './support/grpc.js';
import { enableAuth, freePorts } from './support/rig.js';
import { browserTest } from './support/suite.js';

browserTest('draws areas in proportion to `etcdctl space`', async ({ rig, visit }) => {
  const member = await rig.member();
  const client = rig.connect(member);
  for (let at = 1; at <= 20; at++)
    await client.put(`/data/${at % 7}/${at % 2}/key`, 'x'.repeat(500 * at));
  const page = await visit(member);
  const assertAreas = async (prefix) => {
    const { groups } = JSON.parse(await member.ctl('space', prefix, '-wjson'));
    const total = groups.reduce((sum, { bytes }) => sum + bytes, 0);
    const shares = await page.locator('.treemap a').evaluateAll((boxes) => {
      const area = (box) => box.getBoundingClientRect().width * box.getBoundingClientRect().height;
      return boxes.map((box) => [box.hash, area(box) / area(box.parentElement)]);
    });
    assert.equal(shares.length, groups.length);
    for (const group of groups) {
      const [, share] = shares.find(([hash]) => hash.endsWith(group.prefix));
      assert.ok(Math.abs(share - group.bytes / total) < 0.001, group.prefix);
    }
  };
  await show(page, 'space');
  await assertAreas('');
  await page.locator('.treemap').getByText('6/', { exact: true }).click();
  await page.locator('.treemap').getByText('0/', { exact: true }).waitFor();
  await assertAreas('/data/6/');
});

browserTest('lists the quotas, the fullest first', async ({ rig, visit }) => {
  const member = await rig.member();
  await rig.connect(member).putAll([
    ['/a/key', 'x'.repeat(830)],
    ['/b/key', 'x'.repeat(1930)],
    ['/etcdpp/quota//a/', '1000'],
    ['/etcdpp/quota//b/', '1000'],
    ['/etcdpp/quota/<b>', 'much'],
  ]);
  const page = await visit(member);
  await show(page, 'space');
  assert.deepEqual(await rowsOf(page, 'Quotas'), [
    ['<b>', '', '', '', 'Limits nothing: its value is not a size above 0'],
    ['/b/', '2 kB', '2 kB', '1 kB', 'Full'],
    ['/a/', '900 B', '900 B', '1 kB', '90 %'],
  ]);
});

browserTest('puts a flooding client first, and charts its calls', async ({ rig, visit }) => {
  const member = await rig.member();
  await rig.connect(member, '127.0.0.2').put('/quiet/a/b', '');
  const page = await visit(member);
  rig.defer(rig.connect(member, '127.0.0.3').flood(16, (client) => client.put('/loud/a/b', '')));
  await show(page, 'activity');
  await card(page, 'Clients').locator('tbody tr').first().getByText('127.0.0.3').waitFor();
  await card(page, 'Hot keys').locator('tbody tr').first().getByText('/loud/a/b').waitFor();
  await card(page, 'Clients').getByRole('group').focus();
  const before = await card(page, 'Clients').textContent();
  await page.waitForFunction(
    (text) => document.activeElement.closest('.card')?.textContent !== text,
    before,
  );
  assert.equal(await page.evaluate(() => document.activeElement.ariaLabel), 'Clients');

  await show(page, 'charts');
  await card(page, 'Requests by method')
    .getByText(/^Put[1-9][\d,.]*\/s$/)
    .waitFor();
  await card(page, 'WAL sync latency')
    .getByText(/^p99[\d.]+ m?s$/)
    .waitFor();
});

browserTest('overlays the members in each chart', async ({ rig, visit }) => {
  const members = await rig.cluster([{}, {}, {}]);
  const page = await visit(await rig.etcdctlConsole(members));
  rig.defer(
    rig.connect(members[1]).flood(1, (client) => client.call('KV/Range', [1, 'a'], [7, 1])),
  );
  await show(page, 'charts');
  const legend = card(page, 'Requests').getByRole('listitem');
  await legend.getByText(/^\d[\d,]{2,}\/s$/).waitFor();
  const lines = await card(page, 'Requests')
    .locator('canvas')
    .evaluate((canvas) =>
      window.Chart.getChart(canvas).data.datasets.map(({ label, data }) => [
        label,
        data.some(({ y }) => y > 50),
      ]),
    );
  assert.deepEqual(lines, [
    ['etcd-1', false],
    ['etcd-2', true],
    ['etcd-3', false],
  ]);

  await members[2].stop();
  await see(page, 'No new samples');
  await card(page, 'Memory').getByText('etcd-3–').waitFor();
  await page.getByRole('link', { name: 'etcd-2' }).click();
  await card(page, 'Requests by method').getByText('Range').waitFor();
});

browserTest('lists leases with their keys, in pages', async ({ rig, visit }) => {
  const member = await rig.member();
  const client = rig.connect(member);
  for (let id = 1; id <= 103; id++) await client.call('Lease/LeaseGrant', [1, 7300], [2, id]);
  for (const key of 'edcba') await client.put(key, '', 1);
  const page = await visit(member);
  const { held, release } = await holdCalls(page, 'Lease/LeaseTimeToLive', 1);
  await page.getByRole('link', { name: 'Leases' }).click();
  await held;
  await see(page, 'and 2 more');
  await member.ctl('lease', 'revoke', '2');
  release();
  await settled(page);
  const rows = await rowsOf(page, 'Leases');
  assert.equal(rows.length, 100);
  assert.deepEqual(rows.slice(0, 2), [
    ['0000000000000001', 'abcand 2 more', '2 h 1 min', '2 h 1 min'],
    ['0000000000000002', 'No keys', 'expired', ''],
  ]);
  await page.getByRole('link', { name: 'Next 100 rows' }).click();
  await see(page, '0000000000000067');
  assert.equal((await rowsOf(page, 'Leases')).length, 3);

  await show(page, 'key?key=e');
  await page.getByRole('link', { name: '1', exact: true }).click();
  await see(page, 'are deleted when it ends');
  assert.deepEqual((await rowsOf(page, 'Keys')).flat(), [...'abcde']);
});

browserTest('lists users and roles', async ({ rig, visit }) => {
  const member = await rig.member();
  await enableAuth(member);
  for (const line of ['role grant-permission app write a c', 'role add idle', 'user add bob:bob'])
    await member.ctl('--user=root:root', ...line.split(' '));
  const page = await visit(await rig.etcdctlConsole([member], '--user=root:root'));
  await show(page, 'users');
  assert.deepEqual(await rowsOf(page, 'Users'), [
    ['alice', 'app'],
    ['bob', 'No roles'],
    ['root', 'root'],
  ]);
  await page.getByRole('link', { name: 'app' }).click();
  await see(page, 'No permissions');
  assert.deepEqual(await rowsOf(page, 'Roles'), [
    ['app', 'Read/app/*Writea to c'],
    ['idle', 'No permissions'],
  ]);
});

browserTest('follows a cluster as it loses its members', async ({ rig, visit }) => {
  const members = await rig.cluster([{}, {}, {}]);
  await members[0].ctl('put', 'a', 'still there');
  const page = await visit(members[0]);
  await see(page, /All 3 members are up.* knows only its own condition/);
  assert.equal(await page.locator('.verdict.good').count(), 0);
  assert.equal(
    await page.getByRole('link', { name: 'etcd-2' }).getAttribute('href'),
    members[1].console,
  );
  await members[2].stop();
  await see(page, 'etcd-3 is down or cut off');
  await members[1].stop();
  await see(
    page,
    'etcd-1 has no leader, so its writes fail. It receives nothing from etcd-2 and etcd-3',
  );
  assert.deepEqual(
    (await rowsOf(page, 'Members')).map(([, state]) => state),
    ['No leader', 'Unreachable', 'Unreachable'],
  );
  await show(page, 'key?key=a');
  await see(page, 'still there');
});

browserTest('shows a watch whose client has stopped reading', async ({ rig, visit }) => {
  const member = await rig.member();
  rig
    .connect(member, '127.0.0.4')
    .start('Watch/Watch', [
      1,
      message([
        [1, '/w/'],
        [2, '/w0'],
        [3, 1],
      ]),
    ])
    .on('error', () => {});
  const writer = rig.connect(member);
  for (let at = 0; at < 30; at++) await writer.put('/w/key', 'x'.repeat(500_000));
  const page = await visit(member);
  await show(page, 'activity');
  await see(page, 'Client stopped reading');
  const [[watch, client]] = await rowsOf(page, 'Lagging watches');
  assert.deepEqual([watch, client], ['/w/* Client stopped reading', '127.0.0.4']);
});

browserTest(
  'shows the age of the archive, and a learner that never started',
  async ({ rig, visit }) => {
    const member = await rig.member(`--archive-to=${rig.folder}/archive`);
    await member.ctl(
      'member',
      'add',
      'new',
      '--learner',
      `--peer-urls=http://127.0.0.1:${await freePorts(1)}`,
    );
    const page = await visit(member);
    await see(page, 'behind the newest write');
    await see(page, 'Never started');
    await see(page, 'Learner');
  },
);

browserTest('shows a pair, and then the member that is alone', async ({ rig, visit }) => {
  fs.mkdirSync(`${rig.folder}/witness`);
  const flags = [`--witness=${rig.folder}/witness`];
  const members = await rig.cluster([{ flags }, { flags }]);
  const page = await visit(members[0]);
  await see(page, 'either voter can continue alone');
  await members[1].stop();
  await see(page, 'etcd-1 has been alone since');
  await see(page, 'the other member is absent or behind');
  await see(page, 'docs/operate/two-machines.md#states');
});

browserTest('shows a replica with its lag', async ({ rig, visit }) => {
  const voter = await rig.member();
  const [url, peerUrl] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const added = await voter.ctl('member', 'add', 'far', '--learner', `--peer-urls=${peerUrl}`);
  const flags = [
    '--replica',
    '--initial-cluster-state=existing',
    `--initial-cluster=${added.match(/ETCD_INITIAL_CLUSTER="(.*)"/)[1]}`,
  ];
  const [replica] = await rig.cluster([{ name: 'far', url, peerUrl, flags }]);
  const members = card(await visit(replica), 'Members');
  await members.getByText('Replica', { exact: true }).waitFor();
  await members.getByText(/^lag: .*s, 0 entries$/).waitFor();
});

browserTest('reports an archive that cannot be written', async ({ rig, visit }) => {
  // A member without data would wait for its archive, so the first start has none.
  const first = await rig.member();
  await first.stop();
  fs.writeFileSync(`${rig.folder}/archive`, 'This is not a folder.');
  const flags = [`--archive-to=${rig.folder}/archive`];
  const [member] = await rig.cluster([{ url: first.url, flags }]);
  await member.ctl('put', 'a', 'b');
  const page = await visit(member);
  await see(page, 'etcd-1 has stored nothing restorable in the archive');
  await see(page, 'behind the newest write');
});

browserTest('reports damage in the archive', async ({ rig, visit }) => {
  const member = await rig.member(`--archive-to=${rig.folder}/archive`);
  const page = await visit(member);
  await see(page, 'behind the newest write');
  const descriptions = () =>
    fs.readdirSync(rig.folder, { recursive: true }).filter((name) => name.endsWith('base.json'));
  while (descriptions().length === 0) await page.waitForTimeout(100);
  fs.rmSync(`${rig.folder}/${descriptions()[0]}`);
  await page
    .getByText('etcd-1 found damaged or missing objects')
    .first()
    .waitFor({ timeout: 60_000 });
});

browserTest('works with the keyboard alone', async ({ rig, visit }) => {
  const member = await rig.member();
  await member.ctl('put', 'folder/name', 'the value');
  const page = await visit(member);
  for (const name of ['Keys', 'folder/', 'name', 'Hex']) {
    const control = page.locator('a, button').getByText(name, { exact: true });
    await control.waitFor();
    for (let presses = 0; !(await control.evaluate((one) => one.matches(':focus'))); presses++) {
      assert.ok(presses < 30, name);
      await page.keyboard.press('Tab');
    }
    await page.keyboard.press('Enter');
  }
  await see(page, '74 68 65');
});

browserTest('reports a full database', async ({ rig, visit }) => {
  const member = await rig.member('--quota-backend-bytes=1000000', '--space-alarm=manual');
  await assert.rejects(rig.connect(member).put('a', 'x'.repeat(1_200_000)), /space/);
  await see(await visit(member), 'The alarm NOSPACE is up');
});

browserTest('costs an idle member less than 0.2 MiB', async ({ t, rig }) => {
  const privateKib = async (flag) => {
    const readings = [];
    for (let attempt = 0; attempt < 5; attempt++) {
      const member = await rig.member(flag);
      await member.ctl('get', 'a');
      readings.push(
        Number(fs.readFileSync(`/proc/${member.pid}/status`, 'utf8').match(/RssAnon:\s+(\d+)/)[1]),
      );
      await member.stop();
    }
    return Math.min(...readings);
  };
  const [off, on] = [await privateKib('--console=off'), await privateKib('--console=local')];
  t.diagnostic(`private memory: ${off} KiB without the console, ${on} KiB with it`);
  assert.ok(on - off < 205);
});
