// The secret of `etcdctl console`. It lasts as long as the tab, and is in no link, cookie or file.
// A new tab asks the other tabs for it. The browser lets only pages of the same origin, which
// includes the port, use the channel.
const WAIT_MS = 1000;

const channel = new BroadcastChannel('secret');
let isAccepted = false;
/** The requests that wait for another tab's answer. @type {Set<() => void>} */
const borrowers = new Set();

export const secret = {
  get value() {
    return sessionStorage.getItem('secret');
  },
  /** @param {string} value */
  keep(value) {
    sessionStorage.setItem('secret', value);
    isAccepted = false;
  },
  /** A tab passes on only a secret that the host has just accepted. @param {boolean} accepted */
  note(accepted) {
    isAccepted = accepted;
  },
  /** Resolves when another tab has sent its secret, or none has in time. */
  borrow() {
    return new Promise((resolve) => {
      const end = () => resolve(borrowers.delete(end));
      borrowers.add(end);
      setTimeout(end, WAIT_MS);
      channel.postMessage({ asks: true });
    });
  },
};

channel.addEventListener('message', ({ data }) => {
  if (data.asks && isAccepted && secret.value) channel.postMessage({ secret: secret.value });
  if (!data.secret || borrowers.size === 0) return;
  secret.keep(data.secret);
  for (const end of borrowers) end();
});
