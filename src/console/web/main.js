// Starts the page: it polls the cluster, and shows the login or the view that the URL names.
import { h, patch } from './base/dom.js';
import { isFailure } from './data/api.js';
import { Cluster, POLL_MS } from './data/cluster.js';
import { Doctor } from './data/health.js';
import { secret } from './data/secret.js';
import { activityView } from './views/activity.js';
import { chartsView } from './views/charts.js';
import { documentTitle, header } from './views/header.js';
import { keyView } from './views/key.js';
import { keysView } from './views/keys.js';
import { leasesView, leaseView } from './views/leases.js';
import { loginView } from './views/login.js';
import { overviewView } from './views/overview.js';
import { currentRoute, link, navigate } from './views/route.js';
import { changeEntry } from './views/scrolling.js';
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

/** After these failures, the host would not examine the cluster either. */
const SHUT_OUT = /** @type {const} */ (['login', 'secret', 'offline']);

const [banner, main] = ['header', 'main'].map(
  (tag) => /** @type {HTMLElement} */ (document.querySelector(tag)),
);
const cluster = new Cluster();
const doctor = new Doctor(cluster);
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
  const { params } = currentRoute();
  visit = new Visit(wantedView(), { cluster, doctor, params, root: main, poll });
  document.title = documentTitle();
  patch(banner, header(cluster, doctor));
}

function redraw() {
  if (visit?.view !== wantedView()) return open();
  patch(banner, header(cluster, doctor));
  visit.onPoll();
}

async function examine() {
  const isShutOut = SHUT_OUT.some((kind) => isFailure(cluster.error, kind));
  if (isShutOut) return doctor.distrust();
  if (await doctor.examineIfDue()) redraw();
}

async function poll() {
  await cluster.poll();
  examine();
  redraw();
}

/** Takes the secret out of the URL, so that a copied link does not have it. */
function takeSecret() {
  const given = location.hash.match(/^#secret=(\w+)$/)?.[1];
  if (!given) return;
  secret.keep(given);
  history.replaceState(null, '', link('overview'));
}

takeSecret();
changeEntry();
addEventListener('hashchange', () => {
  takeSecret();
  changeEntry();
  if (!visit) return;
  open();
  main.focus({ preventScroll: true });
});
// The browser ignores a link to the present URL.
addEventListener('click', (event) => {
  const href = event.target instanceof Element && event.target.closest('a')?.getAttribute('href');
  const opensTab = event.ctrlKey || event.metaKey || event.shiftKey;
  if (href && href === location.hash && !opensTab) navigate(href);
});
document.addEventListener('visibilitychange', () => visit && redraw());
// The login polls by itself, once it has a token.
repeatWhileVisible(async () => (visit?.view === loginView ? undefined : poll()), POLL_MS);
