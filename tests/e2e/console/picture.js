// Takes the README's picture: the space of a real API server's keys. Usage: node picture.js FILE
import { launch, open, show } from './support/browser.js';
import { addWorkloads, startApiServer, WITHOUT_API_SERVER } from './support/kubernetes.js';
import { Rig } from './support/rig.js';

if (WITHOUT_API_SERVER) throw new Error(`The picture needs an API server: ${WITHOUT_API_SERVER}`);
const rig = new Rig();
try {
  const browser = await launch();
  rig.defer(() => browser.close());
  const members = await rig.cluster([{}, {}, {}]);
  await addWorkloads(await startApiServer(rig, members));
  const viewport = { width: 1100, height: 724 };
  const page = await open(browser, rig, await rig.etcdctlConsole(members), { viewport });
  await show(page, 'space?prefix=/registry/');
  await page.screenshot({ path: process.argv[2] });
} finally {
  await rig.close();
}
