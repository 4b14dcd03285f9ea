import { get, path } from './api.js';
import { html, useState } from './preact.js';
import { Link, Loading, memo, usePolling } from './components.js';
import { formatDay, formatTime, shortName } from './format.js';

const MAX_VISIBLE_EVENTS = 300;
/** How often the history is reloaded, which updates the counts of repeats that the watch does not report. */
const RELOAD_INTERVAL_MS = 60_000;

/**
 * Event sources that are controllers. Controllers only react to user requests and node changes, so the
 * timeline highlights those two as causes.
 */
const CONTROLLERS = new Set(['service', 'task', 'nodeavailability', 'rollingupdate', 'rollback', 'network', 'ingress', 'gc', 'gitsync', 'backup', 'volume']);
const isCause = (event) => event.kind === 'node' || !CONTROLLERS.has(event.source);

const eventKey = (event) => `${event.revision} ${event.id} ${event.summary} ${event.reason}`;

/**
 * Appends the events from the watch that are newer than the fetched history. Repeats are omitted, because only the
 * manager knows which entry they replace. They appear when the history is reloaded.
 */
export function mergeEvents(history, live) {
  const revision = history.at(-1)?.revision ?? 0;
  return [...history, ...live.filter((event) => event.revision > revision && event.count === 1)];
}

const isAbout = (event, names) => names.some((name) => event.name === name || event.name.startsWith(`${name}.`) || event.id === name);

/** Lists the events of one object, newest first. Without `kind`, lists the events of the whole cluster. */
export function Timeline({ feed, kind, objectRef, names = [objectRef] }) {
  const live = kind ? feed.events.filter((event) => isAbout(event, names)) : feed.events;
  const lastRepeat = live.findLast((event) => event.count > 1);
  const { value, error } = usePolling(() => get(kind ? path`/events?kind=${kind}&ref=${objectRef}` : '/events'), lastRepeat, RELOAD_INTERVAL_MS);
  const [filter, setFilter] = useState('');
  const [warningsOnly, setWarningsOnly] = useState(false);
  if (!value) return !kind && html`<${Loading} error=${error} />`;
  const events = mergeEvents(value, live)
    .filter((event) => event.warning || !warningsOnly)
    .filter((event) => !filter || `${event.name} ${event.reason} ${event.summary}`.toLowerCase().includes(filter));
  return html`<section class="timeline" aria-label="Events">
    <header>
      ${kind ? html`<h2>Events</h2>` : html`<h1>Events</h1>`}
      <label><input type="checkbox" checked=${warningsOnly} onChange=${(event) => setWarningsOnly(event.target.checked)} /> Warnings only</label>
      <input type="search" placeholder="Filter events" aria-label="Filter events" onInput=${(event) => setFilter(event.target.value.toLowerCase())} />
    </header>
    ${events.length === 0 && html`<p class="muted">No events found.</p>`}
    <ol>${events.slice(-MAX_VISIBLE_EVENTS).reverse().map((event) => html`<${EventRow} key=${eventKey(event)} event=${event} />`)}</ol>
    ${events.length > MAX_VISIBLE_EVENTS && html`<p class="muted">Showing the latest ${MAX_VISIBLE_EVENTS} of ${events.length} events. Use the filter to find earlier ones.</p>`}
  </section>`;
}

const EventRow = memo(({ event }) => html`<li class=${event.warning ? 'warning' : isCause(event) ? 'cause' : ''}>
  <time datetime=${event.at} title=${new Date(event.at).toLocaleString()}>${formatDay(event.at)} ${formatTime(event.at)}</time>
  <span class="object"><${Link} kind=${event.kind} id=${event.id} name=${event.name} label=${shortName(event.name)} /></span>
  <span class="message">
    ${event.warning && html`<span class="chip severity">Warning</span>`}
    ${event.count > 1 && html`<span class="chip repeats" title=${`Occurred ${event.count} times`}>×${event.count}</span>`}
    ${event.reason || event.summary}
  </span>
  <span class="source">${event.source}</span>
</li>`);

export const EventsView = ({ feed }) => html`<${Timeline} feed=${feed} />`;
