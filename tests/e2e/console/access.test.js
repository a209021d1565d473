// The console only reads, only for its own page, and only what its user may read.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { logIn, press, see, show, VIEWS } from './support/browser.js';
import { enableAuth, run } from './support/rig.js';
import { browserTest } from './support/suite.js';

const OWN = { 'X-Etcd-Console': '1' };

async function statusOf(url, headers, method = 'GET') {
  const [response] = await once(http.request(url, { method, headers }).end(), 'response');
  assert.equal(response.headers['access-control-allow-origin'], undefined);
  return response.resume().statusCode;
}

browserTest(
  'passes on only the listed methods, and a tour writes nothing',
  async ({ rig, visit }) => {
    const member = await rig.member();
    await member.ctl('put', '/a', 'b');
    // The metrics name every method of the server.
    const metrics = await (await fetch(`${member.url}/metrics`)).text();
    const methods = [
      ...metrics.matchAll(
        /^grpc_server_started_total\{grpc_method="(\w+)",grpc_service="[\w.]*?(\w+)"/gm,
      ),
    ];
    assert.ok(methods.length > 50);
    const passed = [];
    for (const [, method, service] of methods) {
      const status = await statusOf(`${member.console}api/call/${service}/${method}`, OWN, 'POST');
      if (status !== 403) passed.push(method);
    }
    assert.deepEqual(passed.sort(), [
      'Authenticate',
      'LeaseLeases',
      'LeaseTimeToLive',
      'MemberList',
      'Range',
      'RoleGet',
      'RoleList',
      'Status',
      'UserGet',
      'UserList',
      'Watch',
    ]);

    const page = await visit(member);
    for (const view of [...VIEWS, 'key?key=/a']) await show(page, view);
    assert.equal(JSON.parse(await member.ctl('get', '/a', '-wjson')).header.revision, 2);
  },
);

browserTest('gives nothing to another origin or host name', async ({ rig, visit }) => {
  const member = await rig.member('--cors=*');
  const metrics = `${member.console}api/page/metrics`;
  assert.equal(await statusOf(metrics, OWN), 200);
  assert.equal(await statusOf(metrics, {}), 403);
  assert.equal(await statusOf(metrics, { ...OWN, Origin: 'http://other.test' }), 403);
  assert.equal(await statusOf(metrics, { ...OWN, Host: 'other.test' }), 421);

  const other = http.createServer((_, response) => response.end('another site'));
  await once(other.listen(0, '127.0.0.1'), 'listening');
  rig.defer(() => other.close().closeAllConnections());
  const page = await (await visit(member)).context().newPage();
  await page.goto(`http://127.0.0.1:${other.address().port}/`);
  const read = (url, headers) =>
    page.evaluate(
      ([to, fields]) =>
        fetch(to, { headers: fields }).then(
          () => 'read',
          () => 'blocked',
        ),
      [url, headers],
    );
  assert.equal(await read(`${member.url}/version`, {}), 'read');
  assert.equal(await read(metrics, {}), 'blocked');
  assert.equal(await read(metrics, OWN), 'blocked');
});

browserTest(
  'keeps scripts of its page from the gateway and from markup',
  async ({ rig, visit }) => {
    const [member, other] = [await rig.member(), await rig.member()];
    const page = await visit(member);
    for (const url of ['/v3/kv/range', `${other.console}api/host`]) {
      const request = page.evaluate((to) => fetch(to, { method: 'POST', mode: 'no-cors' }), url);
      await assert.rejects(request, /Failed to fetch/);
    }
    await assert.rejects(
      page.evaluate(() => (document.body.innerHTML = '<b>')),
      /TrustedHTML/,
    );
    await page.close();
    page.faults.length = 0;
  },
);

browserTest('serves nothing when it or the gateway is off', async ({ rig }) => {
  assert.equal((await fetch((await rig.member('--console=off')).console)).status, 404);
  const refusal = await fetch((await rig.member('--enable-grpc-gateway=false')).console);
  assert.equal(refusal.status, 403);
  assert.match(await refusal.text(), /etcdctl console/);
});

browserTest('answers other machines only with ETCD_CONSOLE=on', async ({ t, rig }) => {
  const isolated = (...words) =>
    run('unshare', ['--net', '--pid', '--fork', '--kill-child', ...words], { cwd: rig.folder });
  if (
    !(await isolated('true').then(
      () => true,
      () => false,
    ))
  )
    return t.skip('it needs namespaces');
  // In a network of its own, the test can have an address that is not loopback's.
  const script = `
    ip link set lo up && ip address add 192.0.2.1 dev lo
    url=http://192.0.2.1:2379
    "$BIN_DIR/etcd" --listen-client-urls $url --advertise-client-urls $url 2>/dev/null &
    "$BIN_DIR/etcdctl" --endpoints $url --command-timeout 60s get key
    curl --silent --noproxy '*' --output /dev/null --write-out '%{http_code}' $url/console/`;
  assert.equal(await isolated('bash', '-c', script), '403');
  assert.equal(await isolated('env', 'ETCD_CONSOLE=on', 'bash', '-c', script), '200');
});

browserTest('requires the secret of etcdctl', async ({ rig, visit }) => {
  const site = await rig.etcdctlConsole([await rig.member()]);
  await see(await visit({ ...site, url: site.console }), 'Open the whole URL');
  const page = await visit(site);
  await see(page, 'Healthy');
  assert.doesNotMatch(page.url(), /secret/);
  assert.equal(await site.stop('SIGINT'), 0);
  await see(page, 'Disconnected');
});

browserTest('passes the secret to a new tab, but to no other origin', async ({ rig, visit }) => {
  const member = await rig.member();
  await member.ctl('put', 'name', 'the value');
  const site = await rig.etcdctlConsole([member]);
  const page = await visit(site);
  await show(page, 'keys');

  const stranger = await page.context().newPage();
  await stranger.goto(member.console);
  await stranger.evaluate(() => {
    window.heard = [];
    window.channel = new BroadcastChannel('secret');
    window.channel.onmessage = ({ data }) => window.heard.push(data);
    window.channel.postMessage({ asks: true });
  });

  const opened = page.context().waitForEvent('page');
  await page.getByRole('link', { name: 'name' }).click({ button: 'middle' });
  const tab = await opened;
  await see(tab, 'the value');
  assert.deepEqual(await stranger.evaluate(() => window.heard), []);
  assert.equal(tab.url(), `${site.console}#/key?key=name`);
  assert.deepEqual(await page.context().storageState(), { cookies: [], origins: [] });

  await Promise.all([page.close(), tab.close()]);
  await stranger.goto(`${site.console}#/keys`);
  await see(stranger, 'This tab does not have the secret');
});

browserTest('shows a user only the keys of their roles', async ({ rig, visit }) => {
  const member = await rig.member();
  for (const key of ['/app/config', '/hidden/a', '/hidden/b'])
    await member.ctl('put', key, 'value');
  await member.ctl('del', '/hidden/b');
  const client = rig.connect(member);
  await client.call('Lease/LeaseGrant', [1, 600], [2, 0xabc]);
  await client.put('/hidden/leased', 'value', 0xabc);
  await enableAuth(member);
  const page = await visit(member);
  const bodies = [];
  page.on('requestfinished', (request) => {
    if (request.url().includes('/api/'))
      bodies.push(request.response().then((answer) => answer.text()));
  });
  await logIn(page, 'alice', 'wrong');
  await see(page, 'The user or the password is wrong');
  await logIn(page, 'alice', 'alice');
  await see(page, 'Healthy');
  for (const view of [
    'space',
    'activity',
    'key?key=/hidden/a',
    'leases',
    'lease?id=abc',
    'users',
    'roles',
  ]) {
    await show(page, view);
    await see(page, 'permission denied');
  }
  for (const view of [...VIEWS, 'key?key=/hidden/b', 'keys?search=a']) await show(page, view);
  await page.getByRole('link', { name: '/app/*' }).click();
  await page.getByRole('link', { name: 'config' }).click();
  await page.getByRole('group', { name: 'Value' }).getByText('value').waitFor();
  page.removeAllListeners('requestfinished');
  const answers = (await Promise.all(bodies)).join();
  assert.match(answers, /\/app\/config/);
  assert.doesNotMatch(answers, /\/hidden/);

  await member.ctl('--user=root:root', 'user', 'delete', 'alice');
  await see(page, 'Your login has expired');
  await logIn(page, 'root', 'root');
  await press(page, 'Log out');
  await see(page, 'Log in');
  assert.equal(await page.evaluate(() => Object.values(sessionStorage).join('')), '');
});
