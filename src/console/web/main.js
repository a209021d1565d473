// Starts the page: it polls the cluster, and shows the login or the view that the URL names.
import { h, patch } from './base/dom.js';
import { isFailure } from './data/api.js';
import { Cluster, POLL_MS } from './data/cluster.js';
import { secret } from './data/secret.js';
import { activityView } from './views/activity.js';
import { chartsView } from './views/charts.js';
import { header } from './views/header.js';
import { keyView } from './views/key.js';
import { keysView } from './views/keys.js';
import { leasesView, leaseView } from './views/leases.js';
import { loginView } from './views/login.js';
import { overviewView } from './views/overview.js';
import { currentRoute, link } from './views/route.js';
import { spaceView } from './views/space.js';
import { rolesView, usersView } from './views/users.js';
import { repeatWhileVisible, Visit } from './views/visit.js';
import { failure, heading, notice } from './views/widgets.js';

/** @import { View } from './views/visit.js' */

/** @type {Map<string, View>} */
const VIEWS = new Map([
  ['overview', overviewView],
  ['charts', chartsView],
  ['space', spaceView],
  ['activity', activityView],
  ['keys', keysView],
  ['key', keyView],
  ['leases', leasesView],
  ['lease', leaseView],
  ['users', usersView],
  ['roles', rolesView],
]);

const [banner, main] = ['header', 'main'].map(
  (tag) => /** @type {HTMLElement} */ (document.querySelector(tag)),
);
const cluster = new Cluster();
/** @type {Visit | undefined} */
let visit;

/** @type {View} */
const unavailableView = (current) => {
  current.redrawOnPoll();
  return () => [h('h1', 'The cluster is not available'), h('section.card', failure(cluster.error))];
};

/** @type {View} */
const secretView =
  ({ cluster: { error } }) =>
  () => [
    heading('This tab does not have the secret', 'It keeps other users of this machine out'),
    h('section.card', failure(error)),
  ];

/** @type {View} */
const unknownView = () => () =>
  notice('There is no such view.', h('a', { href: link('overview') }, 'Go to the overview'));

function wantedView() {
  if (isFailure(cluster.error, 'login')) return loginView;
  if (isFailure(cluster.error, 'secret')) return secretView;
  if (cluster.members.length === 0) return unavailableView;
  return VIEWS.get(currentRoute().view) ?? unknownView;
}

function open() {
  visit?.end();
  visit = new Visit(wantedView(), { cluster, params: currentRoute().params, root: main, poll });
  patch(banner, header(cluster));
}

async function poll() {
  await cluster.poll();
  if (visit?.view !== wantedView()) return open();
  patch(banner, header(cluster));
  visit.onPoll();
}

/** Takes the secret out of the URL, so that a copied link does not have it. */
function takeSecret() {
  const given = location.hash.match(/^#secret=(\w+)$/)?.[1];
  if (!given) return;
  secret.keep(given);
  history.replaceState(null, '', link('overview'));
}

takeSecret();
addEventListener('hashchange', () => {
  takeSecret();
  if (!visit) return;
  open();
  main.focus({ preventScroll: true });
  scrollTo(0, 0);
});
// The login polls by itself, once it has a token.
repeatWhileVisible(async () => (visit?.view === loginView ? undefined : poll()), POLL_MS);
