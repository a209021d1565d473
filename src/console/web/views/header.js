// The bar above every view: links to the views, the cluster's health, and the user.
import { shown } from '../base/bytes.js';
import { h } from '../base/dom.js';
import * as format from '../base/format.js';
import { isFailure, session } from '../data/api.js';
import { verdictOn } from '../data/health.js';
import { currentRoute, link } from './route.js';
import { button } from './widgets.js';

/** @import { Cluster } from '../data/cluster.js' */

const TITLES = ['Overview', 'Charts', 'Space', 'Activity', 'Keys', 'Leases', 'Users'];
/** These views have no link of their own in the bar. */
const PARENTS = new Map([
  ['key', 'keys'],
  ['lease', 'leases'],
  ['roles', 'users'],
]);

// The reload drops all that the user has read.
async function logOut() {
  await session.logOut();
  location.reload();
}

/** Tabs of the browser differ in it. */
export function documentTitle() {
  const { view, params } = currentRoute();
  const subject = params.key ?? params.search ?? params.prefix ?? params.id ?? '';
  const name = view[0].toUpperCase() + view.slice(1);
  return [shown(subject), shown(name), `etcd++ ${location.host}`].filter(Boolean).join(' · ');
}

/** @param {Cluster} cluster */
function staleNote(cluster) {
  if (!cluster.error || cluster.polledAt === 0) return undefined;
  const cause = isFailure(cluster.error, 'offline') && `${cluster.explainSilence()} `;
  const since = format.clock(cluster.polledAt);
  return h('p.stale', cause, `No answer since ${since}. This page may be out of date.`);
}

/** @param {Cluster} cluster @param {import('../data/health.js').Doctor} doctor */
export function header(cluster, doctor) {
  const brand = h('span.brand', h('img', { src: 'icon.svg', alt: '' }), 'etcd++');
  if (isFailure(cluster.error, 'login') || isFailure(cluster.error, 'secret')) return brand;
  const view = PARENTS.get(currentRoute().view) ?? currentRoute().view;
  const { tone, title, text } = verdictOn(cluster, doctor);
  return [
    brand,
    h(
      'nav',
      { 'aria-label': 'Views' },
      TITLES.map((name) =>
        h(
          'a',
          { href: link(name.toLowerCase()), 'aria-current': name.toLowerCase() === view && 'page' },
          name,
        ),
      ),
    ),
    h(
      'div.session',
      h(`a.health.${tone}`, { href: link('overview'), title: text }, title),
      h('span.user', shown(cluster.user)),
      session.token && button('Log out', logOut),
    ),
    staleNote(cluster),
  ];
}
