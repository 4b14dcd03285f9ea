// Components and hooks that are shared by several views.

import { get } from './api.js';
import { Component, html, useEffect, useRef, useState } from './preact.js';
import { displayState, healthClass, severity, statusClass } from './model.js';
import { formatAge, shortImage } from './format.js';

/** Wraps a component so that it re-renders only when one of its props changes. */
export const memo = (view) =>
  class extends Component {
    shouldComponentUpdate(next) {
      return Object.keys(next).some((name) => next[name] !== this.props[name]);
    }
    render(props) {
      return view(props);
    }
  };

const tickListeners = new Set();
setInterval(() => document.hidden || tickListeners.forEach((tick) => tick()), 1000);

/** Returns the current time in milliseconds, updated once per second while the page is visible. */
export function useNow() {
  const [now, setNow] = useState(Date.now());
  useEffect(() => {
    const tick = () => setNow(Date.now());
    tickListeners.add(tick);
    return () => tickListeners.delete(tick);
  }, []);
  return now;
}

export const Age = ({ time }) =>
  html`<time datetime=${time} title=${new Date(time).toLocaleString()}>${formatAge(time, useNow())}</time>`;

const TIMESTAMP = /(?<=\s(?:from|since|of|at) )(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ)/;

/** Shows a message with the age of each past time in it. */
export const WithAges = ({ text = '' }) =>
  text.split(TIMESTAMP).map((part, i) => (i % 2 === 1 && Date.parse(part) <= Date.now() ? html`${part} (<${Age} time=${part} /> ago)` : part));

/** Shows the time that remains until a deadline. */
export const Remaining = ({ time }) =>
  html`<time datetime=${time} title=${new Date(time).toLocaleString()}>${formatAge(new Date(useNow()).toISOString(), Date.parse(time))}</time>`;

/** Delay before the first retry of a request. It doubles with each retry, up to the maximum. */
const INITIAL_RETRY_DELAY_MS = 1000;
const MAX_RETRY_DELAY_MS = 60_000;

/**
 * Calls `load` on mount and whenever `key` changes. Returns `{ value }` or `{ error }`, or an empty object
 * until the first request completes. Retries after a network or server error, and while `isIncomplete` is true for
 * the value, so `load` must not change anything.
 */
export function useRequest(load, key, isIncomplete = () => false) {
  const [result, setResult] = useState({});
  useEffect(() => {
    let active = true;
    let timer;
    const attempt = async (delay) => {
      const next = await load().then((value) => ({ value }), (error) => ({ error }));
      if (!active) return;
      setResult(next);
      const retry = next.error ? (next.error.status ?? 503) >= 500 : isIncomplete(next.value);
      if (retry) timer = setTimeout(() => attempt(Math.min(2 * delay, MAX_RETRY_DELAY_MS)), delay);
    };
    attempt(INITIAL_RETRY_DELAY_MS);
    return () => {
      active = false;
      clearTimeout(timer);
    };
  }, [key]);
  return result;
}

/** Default polling interval, which matches the interval at which nodes sample their resource usage. */
const POLL_INTERVAL_MS = 10_000;
/** Minimum delay between two polls, which limits the load that a frequently changing trigger can cause. */
const MIN_POLL_DELAY_MS = 1000;

/**
 * Polls `load` while the page is visible, and polls early when `trigger` changes. Returns the latest `value`, and
 * the `error` if the latest request failed. Stops if the API responds with 404.
 */
export function usePolling(load, trigger, interval = POLL_INTERVAL_MS) {
  const [result, setResult] = useState({});
  const poller = useRef({ mounted: true, startedAt: -Infinity }).current;
  const schedule = (delay) => {
    clearTimeout(poller.timer);
    poller.timer = setTimeout(poll, Math.max(0, poller.startedAt + delay - performance.now()));
  };
  const poll = async () => {
    poller.startedAt = performance.now();
    if (document.hidden) return schedule(MIN_POLL_DELAY_MS);
    poller.busy = true;
    poller.stale = false;
    const next = await load().then((value) => ({ value, error: undefined }), (error) => ({ error }));
    poller.busy = false;
    if (!poller.mounted) return;
    setResult((previous) => ({ ...previous, ...next }));
    if (next.error?.status !== 404) schedule(poller.stale ? MIN_POLL_DELAY_MS : interval);
  };
  useEffect(() => {
    // A request that is in flight may have been answered before the change.
    poller.stale = true;
    if (!poller.busy) schedule(MIN_POLL_DELAY_MS);
  }, [trigger]);
  useEffect(() => () => {
    poller.mounted = false;
    clearTimeout(poller.timer);
  }, []);
  return result;
}

/**
 * Polls the objects of a kind that the feed does not mirror. Polls early after an event about one of them, when
 * `trigger` changes, and after a call of the returned `reload`.
 */
export function useObjects(feed, kind, trigger) {
  const [reloads, setReloads] = useState(0);
  const revision = feed.events.findLast((event) => event.kind === kind)?.revision;
  return { ...usePolling(() => get(`/${kind}${kind.endsWith('s') ? 'es' : 's'}`), `${revision} ${trigger} ${reloads}`), reload: () => setReloads((count) => count + 1) };
}

/** The route for each kind of object. Objects without their own page link to their list, filtered by name. */
const ROUTES = { node: 'node', task: 'task', service: 'service', stack: 'stack', gitsource: 'gitsource', backup: 'backup', route: 'route', floatingaddress: 'floatingaddress', volume: 'volume', network: 'networks', secret: 'secret', config: 'config' };

/** Links to an object. Nodes and tasks are identified by `id`, because their names are not unique. */
export function Link({ kind, id, name, label = name }) {
  if (!Object.hasOwn(ROUTES, kind)) return label;
  return html`<a href=${`#/${ROUTES[kind]}/${encodeURIComponent(kind === 'node' || kind === 'task' ? id : name)}`}>${label}</a>`;
}

/** Links to several objects of a kind. `suffix` returns the content that follows a name. */
export const Links = ({ kind, names, suffix }) => names.map((name, i) => html`${i > 0 && ', '}<${Link} kind=${kind} name=${name} />${suffix?.(name)}`);

export const Swatch = ({ hue }) => html`<i class="swatch" style=${{ '--hue': hue }}></i>`;

export const Health = ({ health }) => html`<span class=${`health ${healthClass(health)}`}>${health.state}</span>`;

/** The first remedy of a condition, unless its message already quotes the command. */
export function NextStep({ health }) {
  const remedy = health.remedies?.[0];
  const quoted = `'${remedy?.command}'`;
  return remedy && !health.message.includes(quoted) && html`<span class="next-step"><code>${remedy.command}</code> <span class="muted">${remedy.description}</span></span>`;
}

/** Explains why an object is not healthy. Renders nothing for a healthy object. */
export const HealthNotice = ({ health }) =>
  severity(health) > 0 &&
  html`<p class=${`warning ${healthClass(health)}`}>
    <b>${health.reason}</b> <${WithAges} text=${health.message} /> <span class="muted">(for <${Age} time=${health.since} />)</span>
    <${NextStep} health=${health} />
  </p>`;

export const TaskState = ({ task }) => html`<span class=${`state ${statusClass(task)}`}>${displayState(task)}</span>`;

/** Returns the reason why a task is waiting or has terminated. */
export const statusMessage = (task) => task.waitingOn || task.error || (task.state === 'running' ? '' : task.message);

export const Properties = ({ entries }) => html`
  <dl class="properties">
    ${entries.filter(([, value]) => value !== '' && value !== undefined && value !== null && value !== false).map(
      ([name, value]) => html`<div><dt>${name}</dt><dd>${value}</dd></div>`,
    )}
  </dl>
`;

/** Formats labels as key=value. Omits Docker's stack labels, which duplicate information that is already on the page. */
export const labelTexts = (labels) =>
  Object.entries(labels).filter(([key]) => !key.startsWith('com.docker.stack.')).map(([key, value]) => (value ? `${key}=${value}` : key));

export const Labels = ({ labels }) => html`<span class="labels">${labelTexts(labels).map((text) => html`<span>${text}</span>`)}</span>`;

/** Returns the text that precedes a port's number, such as "127.0.0.1:", or an empty string for all addresses. */
export const hostPrefix = ({ hostIp }) => (hostIp ? `${hostIp.includes(':') ? `[${hostIp}]` : hostIp}:` : '');

export const Ports = ({ ports }) =>
  ports.map((port) => html`<span class="port" title=${`Target port ${port.target}/${port.protocol}, ${port.mode} mode`}>${hostPrefix(port) || ':'}${port.published || '…'}</span>`);

/** An image reference, which can wrap after each slash. */
export const Image = ({ name }) =>
  html`<span class="image" title=${name}>${shortImage(name).split(/(?<=\/)/).map((part) => html`${part}<wbr />`)}</span>`;

/** Takes the place of content until its first request succeeds. */
export const Loading = ({ error, text = 'Loading…' }) =>
  error ? html`<p class="error-message" role="alert">${error.message}</p>` : html`<p class="muted" role="status">${text}</p>`;

/** A form control with its label above it, and an optional hint below it. */
export const Field = ({ label, hint, children }) => html`<label class="field"><span>${label}</span>${children}${hint && html`<small>${hint}</small>`}</label>`;

export const NotFound = ({ resource }) => html`<p class="muted">${resource} not found. <a href="#/">Back to the overview</a></p>`;

/** Renders a JSON value as a nested list. */
export function Outline({ value }) {
  if (value === null || typeof value !== 'object') return html`<span>${String(value)}</span>`;
  const entries = Object.entries(value);
  if (entries.length === 0) return html`<span class="muted">none</span>`;
  return html`<dl class="outline">
    ${entries.map(([key, child]) => html`<div><dt>${Array.isArray(value) ? '–' : key}</dt><dd><${Outline} value=${child} /></dd></div>`)}
  </dl>`;
}

/** A modal dialog that is open while the component is mounted. Calls `close` when the dialog is dismissed. */
export function Dialog({ title, close, children }) {
  const dialog = useRef();
  useEffect(() => {
    const element = dialog.current;
    element.showModal();
    // The browser restores focus only if the dialog is closed explicitly.
    return () => element.close();
  }, []);
  return html`<dialog ref=${dialog} onClose=${close} aria-label=${title}>
    <header><h2>${title}</h2><button class="borderless" aria-label="Close" onClick=${() => dialog.current.close()}>✕</button></header>
    ${children}
  </dialog>`;
}

/** The CSS class of each outcome. Superseded has none, because it is neither a success nor a failure. */
const OUTCOME_CLASSES = { Converged: 'ok', Progressing: 'pending', RolledBack: 'error', Failed: 'error', Rejected: 'error', Blocked: 'error' };

/** The outcome of a commit or a stack revision. */
export const Outcome = ({ outcome }) => html`<span class=${`state ${OUTCOME_CLASSES[outcome] ?? ''}`}>${outcome}</span>`;
