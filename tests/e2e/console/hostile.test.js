// Keys, values and names with markup or odd characters stay text in every view.
import assert from 'node:assert/strict';
import { card, escaped, logIn, press, see, show, VIEWS } from './support/browser.js';
import { message } from './support/grpc.js';
import { enableAuth, run, tokenOf } from './support/rig.js';
import { browserTest } from './support/suite.js';

const MARKUP = [
  '<script>alert(1)</script>',
  '<img src=/x onerror=alert(1)>',
  '<svg onload=alert(1)>',
  '<iframe src=/x>',
  '<link rel=stylesheet href=/x>',
  '<style>*{display:none}</style>',
  '<base href=/x/>',
  '<meta http-equiv=refresh content=0>',
];
const STRINGS = [
  ...MARKUP.flatMap((markup) => [markup, `">${markup}`, `'>${markup}`, `</pre></td>${markup}`]),
  'javascript:alert(1)',
  '" onmouseover="alert(1)',
  '&lt;b&gt;&amp;',
  '${alert(1)}',
  '{{7*7}}',
  '$(echo a)`echo b`',
  "'; echo c; '",
  '--help',
  '__proto__',
  'constructor',
  '%00%zz',
  '#/keys?a=b&c',
  '../../v3/kv/put',
  'a\u202etxt.exe',
  '\u2066a\u2069\u200b\ufeff',
  '\x1b[2J\x07\x7f',
  'a\r\nb\tc',
  `\\x41\\u0041${'W'.repeat(150)}`,
];
const OWN_TAGS =
  `a br button canvas code dd details div dl dt form h1 h2 input li mark nav ol p pre section
  span strong summary table tbody td th thead tr ul`.split(/\s+/);

async function assertOnlyText(page) {
  const found = await page.evaluate((ownTags) => {
    const elements = [...document.querySelectorAll('main *, header nav *, .session *')];
    const isForeign = (element) =>
      !ownTags.includes(element.localName) ||
      element.getAttributeNames().some((name) => name.startsWith('on')) ||
      !(element.getAttribute('href') ?? '#/').startsWith('#/');
    const body = document.body.cloneNode(true);
    // A value may have CRLF, which its label names.
    for (const value of body.querySelectorAll('pre'))
      value.textContent = value.textContent.replaceAll('\r\n', '\n');
    return {
      foreign: elements.filter(isForeign).map((element) => element.outerHTML),
      invisible: body.textContent.match(/(?![\n\t])[\p{Cc}\p{Cf}]/gu),
      overflows: document.documentElement.scrollWidth > innerWidth,
    };
  }, OWN_TAGS);
  assert.deepEqual(found, { foreign: [], invisible: null, overflows: false }, page.url());
}

browserTest('shows 50 hostile strings as text', async ({ rig, visit }) => {
  assert.equal(STRINGS.length, 50);
  const [member] = await rig.cluster([{ name: '<iframe>\u202e' }]);
  const client = rig.connect(member);
  await client.call('Lease/LeaseGrant', [1, 3600], [2, 0xabc]);
  for (const text of STRINGS) {
    await client.call('Auth/RoleAdd', [1, text]);
    await client.call('Auth/RoleGrantPermission', [1, text], [2, message([[2, text]])]);
    await client.call('Auth/UserAdd', [1, text], [2, 'password']);
    await client.call('Auth/UserGrantRole', [1, text], [2, 'root']);
    await client.call('Auth/UserGrantRole', [1, text], [2, text]);
  }
  await enableAuth(member);
  for (const text of STRINGS) {
    client.token = await tokenOf(member, text, 'password');
    // A large put is always sampled, so it is in the lists of prefixes and keys.
    await client.put(`${text}/a/b`, 'x'.repeat(20_000), 0xabc);
    await client.put(text, 'deleted');
    await client.call('KV/DeleteRange', [1, text]);
    await client.put(text, JSON.stringify({ [text]: text }));
    await client.put(text, text);
  }
  const page = await visit(member);
  await logIn(page, STRINGS[1], 'password');
  await see(page, 'Healthy');

  await show(page, 'activity');
  for (const name of ['Clients', 'Busy prefixes', 'Hot keys', 'Deletions'])
    await card(page, name)
      .getByRole('button', { name: /^Show \d/ })
      .click();
  await card(page, 'Clients').getByText(STRINGS[0]).first().waitFor();
  await assertOnlyText(page);
  for (const view of ['users', 'roles', 'lease?id=abc', 'keys?search=script']) {
    await show(page, view);
    await see(page, STRINGS[0]);
    await assertOnlyText(page);
  }
  for (const view of VIEWS) {
    await show(page, view);
    await assertOnlyText(page);
  }
  for (const text of STRINGS) {
    const key = escaped(text);
    for (const route of [
      `space?prefix=${key}`,
      `keys?prefix=${key}`,
      `keys?search=${key}`,
      `key?key=${key}&tab=Changes`,
      `key?key=${key}`,
    ]) {
      await show(page, route);
      await assertOnlyText(page);
    }
    if (/^[ -~]+$/.test(text)) assert.equal(await page.locator('pre').textContent(), text);
    const line = await page.locator('.command code').textContent();
    assert.equal(await run('bash', ['-c', `etcdctl() { printf %s "$4"; }; ${line}`]), text);
    await press(page, 'Version 1 ');
    await assertOnlyText(page);
  }
});
