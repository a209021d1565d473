// With a million keys, a level still opens with few calls and bytes, and a search is bounded.
import assert from 'node:assert/strict';
import { rowsOf, see, show } from './support/browser.js';
import { browserTest } from './support/suite.js';

const PER_FOLDER = 2000;

browserTest('opens a level with at most 410 calls and 200 kB', async ({ t, rig, visit }) => {
  const member = await rig.member(`--max-txn-ops=${PER_FOLDER}`, '--unsafe-no-fsync');
  const client = rig.connect(member);
  for (let folder = 100; folder < 600; folder++) {
    const keyAt = (at) => `/registry/pods/namespace-${folder}/frontend-7d9c6b5f4-${at}`;
    await client.putAll(Array.from({ length: PER_FOLDER }, (_, at) => [keyAt(at), 'value']));
  }
  const page = await visit(member);
  let sizes = [];
  page.on('response', (response) => {
    if (response.url().includes('KV/Range')) sizes.push(response.request().sizes());
  });
  for (const [prefix, rows, contains] of [
    ['', 1, '1,000,000 keys'],
    ['/registry/pods/', 200, '2,000 keys'],
    ['/registry/pods/namespace-300/', 200, ''],
  ]) {
    sizes = [];
    await show(page, `keys?prefix=${prefix}`);
    assert.deepEqual(
      (await rowsOf(page, 'Contents')).map((cells) => cells[1]),
      Array(rows).fill(contains),
    );
    const bytes = (await Promise.all(sizes)).reduce(
      (sum, size) => sum + size.responseHeadersSize + size.responseBodySize,
      0,
    );
    t.diagnostic(
      `"${prefix}": ${sizes.length} calls, ${bytes} bytes of answers with their headers`,
    );
    assert.ok(sizes.length > 0 && sizes.length <= 410 && bytes <= 200_000);
  }
  sizes = [];
  await show(page, 'keys?search=f4-1999');
  await see(page, '50 in the first 100,000 of 1,000,000 keys');
  assert.ok(sizes.length <= 25);
});
