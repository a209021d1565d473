// Opens the console in Chromium, and records what the page does.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { chromium } from 'playwright-core';
import { ROOT, run } from './rig.js';

export const VIEWS = [
  'overview',
  'charts',
  'space',
  'activity',
  'keys',
  'leases',
  'users',
  'roles',
];
const TYPES = { js: 'text/javascript', css: 'text/css', html: 'text/html', svg: 'image/svg+xml' };

export async function launch() {
  const executablePath = process.env.CHROMIUM ?? (await run('which', ['chromium'])).trim();
  const args = [
    '--disable-gpu',
    '--disable-quic',
    '--no-first-run',
    '--disable-sync',
    '--disable-background-networking',
    '--disable-component-update',
  ];
  return chromium.launch({ executablePath, args });
}

/** With FROM_SOURCE=1 the files come from src/console/web, so a change needs no build. */
async function serveFromSource(route) {
  const name = new URL(route.request().url()).pathname.slice('/console/'.length) || 'index.html';
  const headers = (await route.fetch()).headers();
  delete headers['content-encoding'];
  delete headers['content-length'];
  const body = fs.readFileSync(`${ROOT}src/console/web/${name}`);
  await route.fulfill({ headers, body, contentType: TYPES[name.split('.').pop()] });
}

/**
 * Returns a Playwright page at `site.url` of etcdctl or at a member's console. `page.faults` gets
 * its uncaught errors, violations of the policy and dialogs, and its requests outside /console/.
 */
export async function open(browser, rig, site, options = {}) {
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, ...options });
  rig.defer(() => context.close());
  if (process.env.FROM_SOURCE) await context.route(/\/console\/(?!api\/|lib\/)/, serveFromSource);
  const page = Object.assign(await context.newPage(), { faults: [], site });
  page.setDefaultTimeout(60_000);
  page.on('pageerror', (error) => page.faults.push(error.stack));
  page.on('dialog', (dialog) => page.faults.push(`a dialog: ${dialog.message()}`));
  page.on('console', (line) => {
    // No script fetches the tab's icon, but Chromium at times reports its own load as a connection.
    if (line.text().startsWith(`Connecting to '${site.console}icon.svg'`)) return;
    if (/Content Security Policy|Trusted/.test(line.text())) page.faults.push(line.text());
  });
  page.on('request', (request) => {
    if (!request.url().startsWith(site.console)) page.faults.push(request.url());
  });
  await page.goto(site.url.includes('#') ? site.url : site.console);
  await page.locator('main > *').first().waitFor();
  return page;
}

export const settled = (page) => page.locator('.loading').first().waitFor({ state: 'detached' });

/** Shows a view, and waits until it has loaded. */
export async function show(page, route) {
  await page.evaluate(
    (hash) =>
      new Promise((resolve) => {
        addEventListener('hashchange', () => resolve(), { once: true });
        location.hash = location.hash === hash ? `${hash}${hash.includes('?') ? '&' : '?'}` : hash;
      }),
    `#/${route}`,
  );
  await settled(page);
}

/** Escapes each byte of a text or a Buffer for a route. */
export const escaped = (key) => Buffer.from(key).toString('hex').replace(/../g, '%$&');

export async function logIn(page, user, password) {
  await page.getByLabel('User').fill(user);
  await page.getByLabel('Password').fill(password);
  await page.keyboard.press('Enter');
}

export const see = (page, text) => page.locator('main').getByText(text).first().waitFor();

export async function press(page, name) {
  await page.getByRole('button', { name }).first().click();
  await settled(page);
}

export const card = (page, name) => page.getByRole('region', { name, exact: true });

/** Returns the texts of the cells of a card's table. */
export const rowsOf = (page, name) =>
  card(page, name)
    .locator('tbody tr')
    .evaluateAll((rows) =>
      rows.map((row) => [...row.cells].map((cell) => cell.textContent.trim())),
    );

/**
 * Lets `count` more calls of the method pass, and holds the later ones until `release()`. `held`
 * resolves when the first one waits, and `calls()` counts all.
 */
export async function holdCalls(page, method, count) {
  let calls = 0;
  let release, onHeld;
  const released = new Promise((resolve) => (release = resolve));
  const held = new Promise((resolve) => (onHeld = resolve));
  await page.route(new RegExp(`/api/call/${method}`), async (route) => {
    if (++calls > count) {
      onHeld();
      await released;
    }
    await route.continue();
  });
  return { held, release, calls: () => calls };
}

export const assertNoFaults = (page) => assert.deepEqual(page.faults, []);
