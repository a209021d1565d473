// The list of keys, and a key's value, history and deletions.
import assert from 'node:assert/strict';
import { card, holdCalls, press, rowsOf, see, settled, show } from './support/browser.js';
import { browserTest } from './support/suite.js';

const valueOf = (page) => page.locator('pre').textContent();

browserTest('lists a level in pages, all at one revision', async ({ rig, visit }) => {
  const member = await rig.member('--max-txn-ops=5000');
  const expected = [];
  const keys = ['/t', '/t0'];
  for (let at = 100; at < 350; at++) {
    const inside = (at * at) % 11;
    if (at % 3 > 0) keys.push(`/t/${at}`);
    if (at % 3 > 0) expected.push([`${at}`, '']);
    for (let below = 0; below < inside; below++) keys.push(`/t/${at}/${below}/x`);
    if (inside > 0) expected.push([`${at}/`, inside === 1 ? '1 key' : `${inside} keys`]);
  }
  await rig.connect(member).putAll(keys.map((key) => [key, '']));
  const page = await visit(member);
  await show(page, 'keys?prefix=/t/');
  const first = await rowsOf(page, 'Contents');
  await member.ctl('del', '--prefix', '/t/3');
  await page.getByRole('link', { name: 'Next 200 rows' }).click();
  await see(page, 'from here on');
  await settled(page);
  const rows = [...first, ...(await rowsOf(page, 'Contents'))];
  assert.deepEqual(
    rows.map((cells) => cells.slice(0, 2)),
    expected,
  );

  await page.getByLabel('Prefix').fill('/t/101');
  await page.keyboard.press('Enter');
  await see(page, '5 keys, at revision 3');
});

browserTest('shows rows as they come, with their final counts', async ({ rig, visit }) => {
  const member = await rig.member('--max-txn-ops=5000');
  const keys = Array.from({ length: 2000 }, (_, at) => `${100 + (at % 20)}/${at}`);
  await rig.connect(member).putAll(keys.map((key) => [key, '']));
  const page = await visit(member);
  const { release } = await holdCalls(page, 'KV/Range', 4);
  await page.getByRole('link', { name: 'Keys', exact: true }).click();
  await see(page, '102/');
  assert.deepEqual(
    await rowsOf(page, 'Contents'),
    ['100/', '101/', '102/'].map((name) => [name, '100 keys']),
  );
  await see(page, 'Loading');
  release();
  await settled(page);
  assert.equal((await rowsOf(page, 'Contents')).length, 20);
});

browserTest('finds keys by a part of their name, in pages', async ({ rig, visit }) => {
  const member = await rig.member('--max-txn-ops=5000');
  const wanted = Array.from({ length: 250 }, (_, at) => `/in/${1000 + at}/Grüße/x`);
  const others = wanted.flatMap((key) => [key.replace('ü', 'u'), key.replace('/in/', '/out/')]);
  await rig.connect(member).putAll([...wanted, ...others].map((key) => [key, 'grüße, a value']));
  const page = await visit(member);
  const bodies = [];
  page.on('response', (answer) => answer.url().includes('KV/Range') && bodies.push(answer.text()));
  await show(page, 'keys?prefix=/in/');
  await page.getByLabel('Part of a name').fill('gRüß');
  await page.keyboard.press('Enter');
  await see(page, '200 in the first 400 of 500 keys');
  assert.equal(await page.locator('mark').first().textContent(), 'Grüß');
  const first = await rowsOf(page, 'Matches');
  await page.getByRole('link', { name: 'Continue the search' }).click();
  await see(page, '50 in 100 keys from here on');
  assert.deepEqual(
    [...first, ...(await rowsOf(page, 'Matches'))].map(([name]) => name),
    wanted,
  );
  await show(page, 'keys?search=value');
  await see(page, 'No name contains this');
  assert.doesNotMatch((await Promise.all(bodies)).join(), /a value/);
});

browserTest('stops a search on request, and when its view is left', async ({ rig, visit }) => {
  const member = await rig.member('--max-txn-ops=12000');
  await rig.connect(member).putAll(Array.from({ length: 12_000 }, (_, at) => [`k${at}`, '']));
  for (const leaves of [false, true]) {
    const page = await visit(member);
    const { held, release, calls } = await holdCalls(page, 'KV/Range', 1);
    await page.evaluate(() => (location.hash = '#/keys?search=absent'));
    await held;
    await (leaves ? show(page, 'overview') : press(page, 'Stop'));
    release();
    // The page polls the cluster twice meanwhile, so a search would have had the time to continue.
    for (let polls = 0; polls < 2; polls++) await page.waitForResponse(/MemberList/);
    assert.equal(calls(), 2);
    if (leaves) continue;
    await see(page, '0 in the first 100 of 12,000 keys');
    await page.getByRole('link', { name: 'Continue the search' }).click();
    await see(page, '0 in 11,900 keys from here on');
  }
});

browserTest('shows the history of a key, and who changed it', async ({ rig, visit }) => {
  const member = await rig.member();
  const client = rig.connect(member, '127.0.0.7');
  await client.call('Lease/LeaseGrant', [1, 600], [2, 0xabc]);
  for (let size = 1; size <= 30; size++)
    await client.put('/k', `{"name":"a","size":${size}}`, 0xabc);
  await member.ctl('compaction', '5');
  const page = await visit(member);
  await show(page, 'key?key=/k');
  assert.equal(await valueOf(page), '{\n  "name": "a",\n  "size": 30\n}');
  await see(page, 'of 10 min left');
  await press(page, 'Show older versions');
  await see(page, 'Older versions were compacted');
  assert.equal(await card(page, 'History').getByRole('listitem').count(), 27);
  await press(page, 'Changes');
  await press(page, 'Version 9 ');
  assert.deepEqual(await page.locator('.removed, .added').allTextContents(), [
    '-   "size": 8',
    '+   "size": 9',
  ]);
  await see(page, 'of 10 min left');
  await page.reload();
  await see(page, '"size": 8');
  await press(page, 'Version 4 ');
  await see(page, 'The previous version was compacted');

  await client.call('KV/DeleteRange', [1, '/k']);
  await show(page, 'key?key=/k');
  await see(page, 'This key does not exist');
  const [deletion, lastPut] = await rowsOf(page, 'Changed by');
  assert.match(deletion[0], /^127\.0\.0\.7DeleteRange/);
  assert.match(lastPut.join(), /^127\.0\.0\.7Put.*After$/);
  await see(page, 'lists older changes');
  await page.getByRole('link', { name: 'Before' }).click();
  await see(page, '"size"');
  await settled(page);
  assert.match(await valueOf(page), /30/);
});

browserTest('shows versions that were written before the compaction', async ({ rig, visit }) => {
  const member = await rig.member();
  for (const line of ['put k old', 'put other a', 'put other b', 'compaction 4', 'put k new'])
    await member.ctl(...line.split(' '));
  const page = await visit(member);
  await show(page, 'key?key=k');
  await press(page, 'Version 1 ');
  assert.equal(await valueOf(page), 'old');
  await see(page, 'etcdctl get --rev=4 -- k');
  await page.reload();
  await settled(page);
  assert.equal(await valueOf(page), 'old');
});

browserTest('recognizes values, and shows a large one in two steps', async ({ rig, visit }) => {
  const member = await rig.member();
  await rig.connect(member).putAll([
    ['binary', Buffer.from([0, 255, 65])],
    ['large', 'x'.repeat(100_000)],
    ['sealed', 'k8s:enc:aescbc:v1:key1:\x01'],
    ['damaged', 'k8s\0\x0a\x7f'],
    ['secret', '{"kind":"Secret","data":{"a":"cGFzcw=="}}'],
  ]);
  const page = await visit(member);
  await show(page, 'key?key=binary');
  assert.match(await valueOf(page), /^000000 {2}00 ff 41 +\.\.A$/);
  await show(page, 'key?key=large');
  assert.equal((await valueOf(page)).length, 65_536);
  await press(page, 'Show the rest');
  assert.equal((await valueOf(page)).length, 100_000);
  await show(page, 'key?key=sealed');
  await see(page, 'Encrypted by Kubernetes with aescbc');
  await show(page, 'key?key=damaged');
  await see(page, 'Damaged Kubernetes object');
  await show(page, 'key?key=secret&tab=Text');
  assert.doesNotMatch(await page.content(), /cGFzcw/);
  await press(page, 'Show its data');
  assert.match(await valueOf(page), /cGFzcw/);
});
