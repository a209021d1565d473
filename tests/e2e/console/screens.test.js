// Checks every view with axe-core, and leaves its pictures in build/console: light and dark, wide
// and narrow.
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import axe from 'axe-core';
import { card, logIn, see, show, VIEWS } from './support/browser.js';
import { addWorkloads, startApiServer, WITHOUT_API_SERVER } from './support/kubernetes.js';
import { enableAuth, ROOT } from './support/rig.js';
import { browserTest } from './support/suite.js';

async function examine(page, name, route) {
  if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(axe.source);
  for (const [size, width] of [
    ['wide', 1280],
    ['narrow', 400],
  ]) {
    await page.setViewportSize({ width, height: 800 });
    for (const colorScheme of ['light', 'dark']) {
      await page.emulateMedia({ colorScheme });
      // The overview adapts without a new visit, which would make the doctor run again.
      if (route && route !== 'overview') await show(page, route);
      const path = `${ROOT}build/console/${name}-${size}-${colorScheme}.png`;
      await page.screenshot({ path, fullPage: true, caret: 'initial' });
      assert.ok(
        await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth),
        path,
      );
      // The other two combinations have the same colours and elements.
      if ((size === 'wide') !== (colorScheme === 'light')) continue;
      const { violations } = await page.evaluate(() =>
        window.axe.run({ preload: false, resultTypes: ['violations'] }),
      );
      const found = violations.map(
        ({ id, nodes }) => `${id}: ${nodes[0].html} ${nodes[0].failureSummary}`,
      );
      assert.deepEqual(found, [], path);
    }
  }
}

browserTest(
  'a cluster of Kubernetes',
  async ({ rig, visit }) => {
    const members = await rig.cluster([{}, {}, {}]);
    const request = await startApiServer(rig, members);
    const page = await visit(await rig.etcdctlConsole(members));
    await addWorkloads(request);
    rig.defer(
      rig.connect(members[0], '127.0.0.9').flood(1, async (client) => {
        await client.call('KV/Range', [1, '/registry/pods/'], [2, '/registry/pods0']);
        await client.put('/locks/scheduler/leader', 'held');
        await pause(50);
      }),
    );
    // A put waits while both other members are paused, so there is a slow request to show.
    for (const { pid } of members.slice(1)) process.kill(pid, 'SIGSTOP');
    await pause(300);
    for (const { pid } of members.slice(1)) process.kill(pid, 'SIGCONT');
    await see(page, 'checks passed');
    await examine(page, 'kubernetes-overview', 'overview');
    const deployment = 'key?key=/registry/deployments/shop/web';
    for (const [name, route] of Object.entries({
      space: 'space',
      activity: 'activity',
      keys: 'keys?prefix=/registry/',
      search: 'keys?prefix=/registry/&search=web-1',
      leases: 'leases',
      key: deployment,
      changes: `${deployment}&tab=Changes`,
      secret: 'key?key=/registry/secrets/shop/web',
      deleted: 'key?key=/registry/configmaps/shop/cart',
      charts: 'charts',
    }))
      await examine(page, `kubernetes-${name}`, route);
  },
  { skip: WITHOUT_API_SERVER },
);

browserTest('an empty cluster', async ({ rig, visit }) => {
  const page = await visit(await rig.member());
  for (const view of VIEWS) await examine(page, `empty-${view}`, view);
});

browserTest('a lost quorum', async ({ rig, visit }) => {
  const members = await rig.cluster([{}, {}, {}]);
  await Promise.all([members[1].stop(), members[2].stop()]);
  const page = await visit(await rig.etcdctlConsole([members[0]]));
  await see(page, 'There is no quorum');
  await card(page, 'Doctor').getByText('Problem', { exact: true }).first().waitFor();
  for (const view of ['overview', 'activity']) await examine(page, `quorum-${view}`, view);
});

browserTest('users, roles and a lease, and a tab without the secret', async ({ rig, visit }) => {
  const member = await rig.member();
  const client = rig.connect(member);
  await client.call('Lease/LeaseGrant', [1, 600], [2, 0x694d7a1b2c3d]);
  for (const name of ['cart', 'search', 'web'])
    await client.put(`/app/services/${name}`, '', 0x694d7a1b2c3d);
  for (const line of [
    'role add root',
    'role add deploy',
    'role grant-permission deploy --prefix readwrite /app/services/',
    'role grant-permission deploy write /app/version',
    'user add ci:ci',
    'user grant-role ci deploy',
  ])
    await member.ctl(...line.split(' '));
  await enableAuth(member);
  const site = await rig.etcdctlConsole([member], '--user=root:root');
  const page = await visit(site);
  for (const view of ['users', 'roles']) await examine(page, view, view);
  await examine(page, 'lease', 'lease?id=694d7a1b2c3d');
  await examine(await visit({ ...site, url: site.console }), 'no-secret');
});

browserTest('a refused login, and a user who is not root', async ({ rig, visit }) => {
  const member = await rig.member();
  await enableAuth(member);
  const page = await visit(member);
  await logIn(page, 'alice', 'wrong');
  await see(page, 'is wrong');
  await examine(page, 'login');
  await logIn(page, 'alice', 'alice');
  await see(page, 'Healthy');
  for (const view of ['keys', 'space']) await examine(page, `alice-${view}`, view);
});

browserTest("a member's own console in a cluster", async ({ rig, visit }) => {
  const [member] = await rig.cluster([{}, {}, {}]);
  const page = await visit(member);
  await see(page, 'knows only its own condition');
  await examine(page, 'member-overview');
});
