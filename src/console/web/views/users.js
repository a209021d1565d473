// Answers: which users and roles are there, and what may they read and write?
import { shown } from '../base/bytes.js';
import { h } from '../base/dom.js';
import { permissionsOf, roleList, rolesOf, userList } from '../data/calls.js';
import { listingCard } from './listing.js';
import { link } from './route.js';
import { badge, choice, grantLink, heading, notice } from './widgets.js';

/** @import { Grant } from '../data/calls.js' */
/** @import { View } from './visit.js' */

const MAX_PERMISSIONS = 50;

/** @param {string} current */
const usersHeading = (current) =>
  heading(
    'Users and roles',
    'They apply while authentication is enabled',
    choice(
      'List',
      ['Users', 'Roles'].map((name) => ({
        name,
        href: link(name.toLowerCase()),
        isCurrent: name === current,
      })),
    ),
  );

/** @param {string} name */
const nameCell = (name) => h('strong', shown(name));

/** @param {string[]} roles */
function rolesCell(roles) {
  if (roles.length === 0) return h('span.muted', 'No roles');
  return roles.map((role, at) => [
    at > 0 && ', ',
    h('a', { href: link('roles', { from: role }) }, shown(role)),
  ]);
}

/** @param {Grant[]} grants */
function permissionsCell(grants) {
  if (grants.length === 0) return h('span.muted', 'No permissions');
  const more = grants.length - MAX_PERMISSIONS;
  return [
    grants
      .slice(0, MAX_PERMISSIONS)
      .map((grant) => h('div.permission', badge(grant.access), grantLink(grant))),
    more > 0 && h('span.muted.small', `and ${more} more, which etcdctl role get lists`),
  ];
}

/** @type {View} */
export function usersView(visit) {
  const list = listingCard(visit, {
    title: 'Users',
    whenEmpty: () => notice('There are no users', 'etcdctl user add creates one.'),
    list: userList,
    read: rolesOf,
    name: ['User', nameCell, 'wide'],
    columns: [['Roles', rolesCell, 'wide.widest']],
  });
  return () => [usersHeading('Users'), list()];
}

/** @type {View} */
export function rolesView(visit) {
  const list = listingCard(visit, {
    title: 'Roles',
    whenEmpty: () => notice('There are no roles', 'etcdctl role add creates one.'),
    list: roleList,
    read: permissionsOf,
    name: ['Role', nameCell, 'wide'],
    columns: [['Permissions', permissionsCell, 'wide.widest']],
  });
  return () => [usersHeading('Roles'), list()];
}
