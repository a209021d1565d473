// Declares tests that share one browser. Each gets a rig and a function that opens the console.
import { after, test } from 'node:test';
import { assertNoFaults, launch, open } from './browser.js';
import { Rig } from './rig.js';

const browser = await launch();
after(() => browser.close());

/** The test also fails if one of its pages has a fault. */
export function browserTest(name, body, options = {}) {
  test(name, options, async (t) => {
    const rig = new Rig(t);
    const pages = [];
    const visit = async (site, contextOptions) => {
      pages.push(await open(browser, rig, site, contextOptions));
      return pages.at(-1);
    };
    await body({ t, rig, visit });
    pages.forEach(assertNoFaults);
  });
}
