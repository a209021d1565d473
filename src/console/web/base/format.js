// Numbers with their units. Sizes are decimal, as in etcdctl.

const threeDigits = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });
const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });

/** @param {number} value */
export const number = (value) => (value < 100 ? threeDigits : whole).format(value);

/** @param {number} amount @param {string} noun */
export const count = (amount, noun) => `${number(amount)} ${noun}${amount === 1 ? '' : 's'}`;

/** @param {number} size */
export function bytes(size) {
  const units = ['B', 'kB', 'MB', 'GB', 'TB'];
  let unit = 0;
  for (; size >= 999.5 && unit < units.length - 1; unit++) size /= 1000;
  return `${threeDigits.format(size)} ${units[unit]}`;
}

/** @param {number} share */
export function percent(share) {
  if (share > 0 && share < 0.001) return '< 0.1 %';
  return `${number(Math.round(share * 1000) / 10)} %`;
}

/**
 * @param {number} amount It counts the small unit, of which the large one has `ratio`.
 * @param {number} ratio @param {string} large @param {string} small
 */
function inTwoUnits(amount, ratio, large, small) {
  const remainder = Math.floor(amount % ratio);
  return `${Math.floor(amount / ratio)} ${large}${remainder > 0 ? ` ${remainder} ${small}` : ''}`;
}

/** @param {number} seconds */
export function duration(seconds) {
  if (seconds > 0 && seconds < 0.9995) return `${threeDigits.format(seconds * 1000)} ms`;
  if (seconds < 120) return `${threeDigits.format(seconds)} s`;
  if (seconds < 7200) return inTwoUnits(seconds, 60, 'min', 's');
  if (seconds < 172800) return inTwoUnits(seconds / 60, 60, 'h', 'min');
  return inTwoUnits(seconds / 3600, 24, 'days', 'h');
}

/** Returns the local time of day. @param {number | string} time */
export const clock = (time) => new Date(time).toLocaleTimeString('en-GB');

/** Returns the local time, with the date unless it is today. @param {number | string} time */
export function moment(time) {
  const day = new Date(time).toLocaleDateString('sv'); // Swedish dates follow ISO 8601.
  return day === new Date().toLocaleDateString('sv') ? clock(time) : `${day} ${clock(time)}`;
}
