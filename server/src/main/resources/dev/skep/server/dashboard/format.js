// Functions that format values for display.

const TIME_UNITS = [['s', 60], ['m', 60], ['h', 24], ['d', Infinity]];

/** Formats the time elapsed since a timestamp, such as 5s, 3m, 2h, or 4d. */
export function formatAge(time, now = Date.now()) {
  let value = Math.max(0, (now - Date.parse(time)) / 1000);
  for (const [unit, next] of TIME_UNITS) {
    if (value < next) return `${Math.floor(value)}${unit}`;
    value /= next;
  }
}

export function formatBytes(count) {
  const power = count < 1 ? 0 : Math.min(4, Math.floor(Math.log2(count) / 10));
  const value = count / 1024 ** power;
  return `${value < 10 && power ? value.toFixed(1) : Math.round(value)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

const QUOTA_AMOUNTS = [
  ['tasks', String, 'tasks'],
  ['nanoCpus', (nanos) => nanos / 1e9, 'CPUs'],
  ['memoryBytes', formatBytes, 'memory'],
  ['storedBytes', formatBytes, 'stored'],
];

/** Formats the use of each amount that a quota limits, such as "3 of 50 tasks". */
export const formatQuota = ({ used, limit }) =>
  QUOTA_AMOUNTS.filter(([key]) => limit[key] > 0).map(([key, format, unit]) => `${format(used[key])} of ${format(limit[key])} ${unit}`).join(', ');

const DURATION_UNITS = [['h', 3600e9], ['m', 60e9], ['s', 1e9]];

/** Formats a duration in nanoseconds in Compose syntax, such as 500ms or 1m30s. */
export function formatNanos(nanos) {
  if (nanos < 1e9) return nanos === 0 ? '0s' : `${nanos / 1e6}ms`;
  let rest = nanos;
  return DURATION_UNITS.map(([unit, size]) => {
    const count = unit === 's' ? rest / size : Math.floor(rest / size);
    rest -= count * size;
    return count > 0 ? `${count}${unit}` : '';
  }).join('');
}

/** Compares strings in natural order, in which node-2 comes before node-10. */
export const compareText = new Intl.Collator(undefined, { numeric: true }).compare;

/** Removes ANSI escape sequences, such as color codes. */
// eslint-disable-next-line no-control-regex -- Each sequence starts with the escape character.
export const stripAnsi = (text) => text.replace(/\x1b\[[0-9;?]*[A-Za-z]/g, '');

/** Returns an image reference without its digest. */
export const stripDigest = (name) => name.split('@')[0];

/** Shortens an image reference for display. Like the CLI, it shows 12 of the 64 digits in the name of a pushed image. */
export const shortImage = (name) => stripDigest(name).replace(/([0-9a-f]{12})[0-9a-f]{52}$/, '$1');

/** Removes the node ID that the tasks of a global service have in their name instead of a slot number. */
const stripNodeId = (name) => name.replace(/\.[0-9a-z]{25}$/, '');

/** Shortens a name for display by removing the stack prefix: hello_web.3 in the stack hello becomes web.3. */
export const shortName = (name, stack) =>
  stripNodeId(stack && name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name);

export const formatTime = (time) => new Date(time).toLocaleTimeString([], { hour12: false });

export const formatDay = (time) => new Date(time).toLocaleDateString([], { month: 'short', day: 'numeric' });

export const formatDateTime = (time) => new Date(time).toLocaleString([], { dateStyle: 'medium', timeStyle: 'medium', hourCycle: 'h23' });

export const pluralize = (number, singular, plural = `${singular}s`) => `${number.toLocaleString('en')} ${number === 1 ? singular : plural}`;
