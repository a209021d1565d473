// Asks for a user and a password. Only the token is kept.
import { fromText } from '../base/bytes.js';
import { h, withFields } from '../base/dom.js';
import { messageOf, session } from '../data/api.js';
import { authenticate } from '../data/calls.js';
import { command } from './widgets.js';

/** @param {unknown} error */
function explanationOf(error) {
  const text = messageOf(error);
  if (text.includes('invalid user ID or password')) return 'The user or the password is wrong.';
  if (text.includes('no password user'))
    return 'This user has no password. Run etcdctl console with its client certificate instead.';
  const isUnserved = /leader|timed out|deadline/.test(text);
  const advice = isUnserved ? ' It needs a quorum; etcdctl doctor can find the cause.' : '';
  return `The login failed: ${text.replace(/\.$/, '')}.${advice}`;
}

/** @type {import('./visit.js').View} */
export function loginView(visit) {
  if (!visit.cluster.isServedByMember) {
    return () =>
      h(
        'section.card.login',
        h('h1', 'The cluster needs a login'),
        h('p.muted', 'Stop etcdctl console, and start it again with a user:'),
        command('etcdctl console --user root'),
      );
  }
  let complaint = session.token ? 'Your login has expired.' : '';
  let isWaiting = false;
  session.end();

  const submit = withFields(async ({ user, password }, form) => {
    [isWaiting, complaint] = [true, ''];
    visit.redraw();
    try {
      session.begin(fromText(user), await authenticate(fromText(user), fromText(password)));
      await visit.poll();
    } catch (error) {
      complaint = explanationOf(error);
      form.password.value = '';
    }
    isWaiting = false;
    visit.redraw();
  });

  return () =>
    h(
      'form.card.login',
      { onsubmit: submit },
      h('h1', 'Log in'),
      h('p.muted', 'The console only reads, with the rights of your etcd user.'),
      h(
        'label',
        'User',
        h('input', { name: 'user', autocomplete: 'username', required: '', autofocus: '' }),
      ),
      h(
        'label',
        'Password',
        h('input', { name: 'password', type: 'password', autocomplete: 'current-password' }),
      ),
      h('p.complaint', { role: 'alert' }, complaint),
      h('button.primary', isWaiting ? 'Logging in…' : 'Log in'),
    );
}
