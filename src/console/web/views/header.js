// The bar above every view: links to the views, the cluster's health, and the user.
import { shown } from '../base/bytes.js';
import { h } from '../base/dom.js';
import { isFailure, session } from '../data/api.js';
import { verdictOn } from '../data/health.js';
import { currentRoute, link } from './route.js';
import { button } from './widgets.js';

const TITLES = ['Overview', 'Charts', 'Space', 'Activity', 'Keys', 'Leases', 'Users'];
/** These views have no link of their own in the bar. */
const PARENTS = new Map([
  ['key', 'keys'],
  ['lease', 'leases'],
  ['roles', 'users'],
]);

// The reload drops all that the user has read.
function logOut() {
  session.end();
  location.reload();
}

/** @param {import('../data/cluster.js').Cluster} cluster */
export function header(cluster) {
  const brand = h('span.brand', h('img', { src: 'icon.svg', alt: '' }), 'etcd++');
  if (isFailure(cluster.error, 'login') || isFailure(cluster.error, 'secret')) return brand;
  const view = PARENTS.get(currentRoute().view) ?? currentRoute().view;
  const { tone, title } = verdictOn(cluster);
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
      h(`a.health.${tone}`, { href: link('overview') }, title),
      h('span.user', shown(cluster.user)),
      session.token && button('Log out', logOut),
    ),
  ];
}
