// Answers that were once wrong or stale, and ways that once led nowhere.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { card, escaped, logIn, press, rowsOf, see, settled, show } from './support/browser.js';
import { message } from './support/grpc.js';
import { enableAuth, GO_ETCD } from './support/rig.js';
import { browserTest } from './support/suite.js';

const withGo = { skip: !fs.existsSync(GO_ETCD) && 'run tests/compat/build.sh' };
const healthOf = (page) => page.locator('header .health');
const verdict = (page, text, timeout) =>
  page.locator(`header .health[title*="${text}"]`).waitFor({ timeout });
const follow = async (page, name) => {
  await page.getByRole('link', { name, exact: true }).first().click();
  await settled(page);
};

browserTest(
  'keeps a warning in the header of every page, on both hosts',
  async ({ rig, visit }) => {
    const member = await rig.member('--unsafe-no-fsync');
    for (const site of [member, await rig.etcdctlConsole([member])]) {
      const page = await visit(site);
      await show(page, 'keys');
      await verdict(page, '--unsafe-no-fsync is set on etcd-1');
      await page.waitForResponse(/api\/doctor/);
      assert.equal(await healthOf(page).textContent(), 'Warning');
    }
  },
);

browserTest('names a paused member within seconds, on every console', async ({ rig, visit }) => {
  const members = await rig.cluster([{}, {}, {}]);
  await members[0].ctl('put', 'name', 'still there');
  const site = await rig.etcdctlConsole(members);
  const [whole, own, other] = [await visit(site), await visit(members[0]), await visit(members[1])];
  await verdict(whole, 'All 3 members are up');
  for (const page of [own, other]) await verdict(page, 'knows only its own condition');
  await show(whole, 'keys');
  await whole.evaluate(() => {
    const health = document.querySelector('header .health');
    window.titles = new Set();
    const observer = new MutationObserver(() => window.titles.add(health.textContent));
    observer.observe(health, { subtree: true, characterData: true });
  });

  process.kill(members[0].pid, 'SIGSTOP');
  await Promise.all([
    verdict(whole, 'etcd-1 does not answer', 25_000),
    verdict(own, 'etcd-1, which served this page, does not answer', 10_000),
    verdict(other, 'etcd-1 is down or cut off', 25_000),
  ]);
  assert.deepEqual(await whole.evaluate(() => window.titles.has('No answer')), false);
  await own.getByText(/No answer since .* may be out of date/).waitFor();
  await show(whole, 'key?key=name');
  await see(whole, 'still there');

  process.kill(members[0].pid, 'SIGCONT');
  await verdict(whole, 'All 3 members are up');
  for (const page of [own, other]) await verdict(page, 'knows only its own condition');
});

browserTest('does not show an old report as the present health', async ({ rig, visit }) => {
  const page = await visit(await rig.member());
  await see(page, 'Healthy');
  await card(page, 'Doctor').getByText('seems to have no backup').waitFor();
  await page.route(/api\/doctor/, () => {});
  await see(page, /The report of .* is outdated/);
  assert.equal(await healthOf(page).textContent(), 'Examining…');
});

browserTest('follows a lease until it ends, and pages through its keys', async ({ rig, visit }) => {
  const member = await rig.member();
  const client = rig.connect(member);
  await client.call('Lease/LeaseGrant', [1, 10_700], [2, 1]);
  for (let at = 100; at < 305; at++) await client.put(`k${at}`, '', 1);
  const [page, keyPage] = [await visit(member), await visit(member)];
  await show(keyPage, 'key?key=k100');
  await show(page, 'lease?id=1');
  await see(page, '2 h 58 min');
  await follow(page, 'Next 200 rows');
  await see(page, 'k304');
  assert.equal((await rowsOf(page, 'Keys')).length, 5);
  await member.ctl('lease', 'revoke', '1');
  await see(page, 'This lease does not exist');
  await see(keyPage, 'has been deleted since this page was opened');
  await see(keyPage, 'expired');
});

browserTest('names the keys that were deleted, and leads to them', async ({ rig, visit }) => {
  const member = await rig.member();
  const client = rig.connect(member);
  const keys = ['/t/a', '/t/b', ...[...'abcde'].map((name) => `/p/${name}`)];
  await client.putAll(keys.map((key) => [key, `was ${key}`]));
  const operation = (field, ...fields) => [2, message([[field, message(fields)]])];
  const deletions = ['/t/a', '/t/b'].map((key) => operation(3, [1, key]));
  await client.call('KV/Txn', operation(2, [1, '/t/keep']), ...deletions);
  await member.ctl('del', '--prefix', '/p/');
  await client.call('Lease/LeaseGrant', [1, 3], [2, 0xabc]);
  for (const key of ['/l/a', '/l/b']) await client.put(key, '', 0xabc);
  const page = await visit(member);
  await show(page, 'activity');
  await see(page, 'LeaseExpiry');
  assert.deepEqual(
    (await rowsOf(page, 'Deletions')).map((cells) => cells[1]),
    [
      'LeaseExpiry lease 0000000000000abc/l/a/l/b',
      'DeleteRange /p/*/p/a/p/b/p/cand 2 more',
      'Txn /t/a/t/b',
    ],
  );
  await follow(page, 'and 2 more');
  await see(page, 'As of revision 3');
  await follow(page, 'e');
  await see(page, 'was /p/e');
});

async function findDeletedKey(page, member) {
  await show(page, 'keys?search=/app/gone');
  await follow(page, '/app/gone');
  await see(page, 'It was deleted at revision 6');
  await follow(page, 'Show its last value');
  await see(page, 'the last value');
  await member.ctl('compaction', '3');
  await show(page, 'key?key=/app/gone');
  await see(page, 'It was deleted at revision 6');
  await show(page, 'key?key=/app/never');
  await see(page, 'no deletion of it since the compaction at revision 3');
  await show(page, 'key?key=/app/other&revision=2');
  await follow(page, 'Open the newest revision');
  await see(page, 'still there');
}

async function deleteTwice(member) {
  for (const words of [
    ['put', '/app/gone', 'an old value'],
    ['del', '/app/gone'],
    ['put', '/app/other', 'still there'],
    ['put', '/app/gone', 'the last value'],
    ['del', '/app/gone'],
    ['put', '/app/other', 'still there'],
  ])
    await member.ctl(...words);
}

browserTest('finds the last value of a deleted key after a restart', async ({ rig, visit }) => {
  const first = await rig.member();
  await deleteTwice(first);
  await first.stop();
  const [member] = await rig.cluster([{ url: first.url }]);
  await findDeletedKey(await visit(member), member);
});

browserTest(
  "finds the last value of a deleted key in Go's etcd",
  async ({ rig, visit }) => {
    const members = await rig.cluster([{ program: GO_ETCD }]);
    await deleteTwice(members[0]);
    await findDeletedKey(await visit(await rig.etcdctlConsole(members)), members[0]);
  },
  withGo,
);

browserTest('adds up a client across the members', async ({ rig, visit }) => {
  const members = await rig.cluster([{}, {}, {}]);
  const write = (member, from) =>
    rig.defer(
      rig.connect(member, from).flood(1, async (client) => {
        await client.put(`/${from}/a/b`, 'x'.repeat(20_000));
        await pause(100);
      }),
    );
  for (const member of members) write(member, '127.0.0.2');
  for (const member of [members[0], members[0]]) write(member, '127.0.0.3');
  const page = await visit(await rig.etcdctlConsole(members));
  await show(page, 'activity');
  for (const name of ['Busy prefixes', 'Hot keys'])
    await card(page, name).locator('tbody tr').first().getByText('/127.0.0.2/').waitFor();
  const rows = (await rowsOf(page, 'Clients')).filter(([client]) => client === '127.0.0.2');
  assert.deepEqual(
    rows.map((cells) => cells.slice(-2)),
    [['3', 'etcd-1, etcd-2, etcd-3']],
  );
});

browserTest('leaves no valid token after the log out', async ({ rig, visit }) => {
  const member = await rig.member();
  await enableAuth(member);
  const page = await visit(member);
  await logIn(page, 'root', 'root');
  await see(page, 'Healthy');
  const headers = { 'X-Etcd-Console': '1' };
  headers.Authorization = await page.evaluate(() => sessionStorage.getItem('token'));
  const statuses = async () => [
    (await fetch(`${member.console}api/page/space`, { headers })).status,
    (await fetch(`${member.url}/v3/kv/range`, { method: 'POST', headers, body: '{"key":"YQ=="}' }))
      .status,
  ];
  assert.deepEqual(await statuses(), [200, 401]);
  await press(page, 'Log out');
  await see(page, 'Log in');
  assert.deepEqual(await statuses(), [403, 401]);
  assert.equal((await fetch(`${member.console}api/doctor`, { headers })).ok, false);
});

browserTest('serves a user with few rights, or without a password', async ({ rig, visit }) => {
  const member = await rig.member();
  const keys = ['/app/one-x', '/app/sub/two-x', '/hidden-x', '/single-x', '/single-x2', '/app/old'];
  await rig.connect(member).putAll(keys.map((key) => [key, 'value']));
  await member.ctl('del', '/app/old');
  await member.ctl('user', 'add', 'robot', '--no-password');
  await enableAuth(member);
  for (const grant of ['read /single-x', '--prefix read /app/sub/'])
    await member.ctl('--user=root:root', 'role', 'grant-permission', 'app', ...grant.split(' '));
  const page = await visit(member);
  await logIn(page, 'robot', 'anything');
  await see(page, 'This user has no password');
  await logIn(page, 'alice', 'alice');
  await see(page, 'Healthy');
  await show(page, 'keys?search=-x');
  assert.deepEqual(
    (await rowsOf(page, 'Matches')).map(([name]) => name),
    ['/app/one-x', '/app/sub/two-x', '/single-x'],
  );
  await show(page, 'key?key=/app/old');
  await see(page, 'Show its last value');
  await see(page, 'Only the role root may see');
  assert.equal(await page.getByText('permission denied').count(), 0);
});

browserTest('refreshes on Go, and on the link of the open view', async ({ rig, visit }) => {
  const member = await rig.member();
  const page = await visit(member);
  await show(page, 'keys');
  await member.ctl('put', 'a', '');
  await press(page, 'Go');
  await see(page, '1 key');
  await member.ctl('put', 'b', '');
  await follow(page, 'Keys');
  await see(page, '2 keys');
});

browserTest('reads the space from another member if one fails', async ({ rig, visit }) => {
  const members = await rig.cluster([{}, {}, {}]);
  const page = await visit(await rig.etcdctlConsole(members));
  await show(page, 'space');
  await follow(page, 'etcd-1');
  await members[0].stop();
  await members[1].ctl('put', '/after/the/failure', 'value');
  await card(page, 'Prefixes').getByText('/after/').waitFor();
});

browserTest('finds a backslash, and shows ordinary text as it is', async ({ rig, visit }) => {
  const member = await rig.member();
  const text =
    'می\u200cخواهم\r\n👩\u200d💻 🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}\r\n';
  await rig.connect(member).putAll([
    ['C:\\new\\table', `${text}a\u200db\u202e`],
    ['C:\new', ''],
  ]);
  const page = await visit(member);
  await show(page, 'keys');
  await page.getByLabel('Part of a name').fill('C:\\new');
  await press(page, 'Go');
  await see(page, '2 in 2 keys');
  await page.getByLabel('Part of a name').fill('');
  await page.getByLabel('Prefix').fill('C:\\new');
  await press(page, 'Go');
  await card(page, 'Contents').getByText('table').waitFor();
  await show(page, `key?key=${escaped('C:\\new\\table')}`);
  assert.equal(await page.locator('pre').textContent(), `${text}a\\u200db\\u202e`);
});

browserTest('keeps the place in a list, and gives each tab a title', async ({ rig, visit }) => {
  const member = await rig.member('--max-txn-ops=200');
  await rig.connect(member).putAll(Array.from({ length: 150 }, (_, at) => [`k${100 + at}`, '']));
  const page = await visit(member, { viewport: { width: 400, height: 800 } });
  await card(page, 'Members').locator('.narrow-only').getByText('etcd++').waitFor();
  await show(page, 'keys');
  await page.getByRole('link', { name: 'k220' }).scrollIntoViewIfNeeded();
  const place = await page.evaluate(() => scrollY);
  assert.ok(place > 1000);
  await follow(page, 'k220');
  await see(page, 'The value is empty');
  assert.match(await page.title(), /^k220 · Key · etcd\+\+ 127/);
  assert.equal(await page.evaluate(() => scrollY), 0);
  await page.goBack();
  await page.waitForFunction((wanted) => Math.abs(scrollY - wanted) < 2, place);
});
