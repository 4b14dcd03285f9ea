import { get, path } from './api.js';
import { html, useState } from './preact.js';
import { memo, useRequest } from './components.js';
import { formatTime, shortName } from './format.js';

const MAX_VISIBLE_EVENTS = 300;

/**
 * Event sources that are controllers. Controllers only react to user requests and node changes, so the
 * timeline highlights those two as causes.
 */
const CONTROLLERS = new Set(['service', 'task', 'nodeavailability', 'rollingupdate', 'rollback', 'network', 'gc']);
const isCause = (event) => event.kind === 'node' || !CONTROLLERS.has(event.source);

const eventKey = (event) => `${event.revision} ${event.id} ${event.summary}`;

/** Merges the fetched event history with the events from the watch, oldest first and without duplicates. */
export function mergeEvents(history, live) {
  const known = new Set(history.map(eventKey));
  return [...history, ...live.filter((event) => !known.has(eventKey(event)))];
}

const isAbout = (event, names) => names.some((name) => event.name === name || event.name.startsWith(`${name}.`) || event.id === name);

/** Lists the events of one object, newest first. Without `kind`, lists the events of the whole cluster. */
export function Timeline({ feed, kind, objectRef, names = [objectRef] }) {
  const { value } = useRequest(() => get(kind ? path`/events?kind=${kind}&ref=${objectRef}` : '/events'), objectRef);
  const [filter, setFilter] = useState('');
  if (!value) return null;
  const live = kind ? feed.events.filter((event) => isAbout(event, names)) : feed.events;
  const events = mergeEvents(value, live).filter((event) => !filter || `${event.name} ${event.reason} ${event.summary}`.toLowerCase().includes(filter));
  return html`<section class="timeline" aria-label="Events">
    <header>
      <h2>Events</h2>
      <input type="search" placeholder="Filter events" aria-label="Filter events" onInput=${(event) => setFilter(event.target.value.toLowerCase())} />
    </header>
    ${events.length === 0 && html`<p class="muted">No events found.</p>`}
    <ol>${events.slice(-MAX_VISIBLE_EVENTS).reverse().map((event) => html`<${EventRow} key=${eventKey(event)} event=${event} />`)}</ol>
  </section>`;
}

const LINKED_KINDS = new Set(['node', 'service', 'stack', 'task']);

const EventRow = memo(({ event }) => {
  const target = event.kind === 'task' || event.kind === 'node' ? event.id : event.name;
  const isLinked = LINKED_KINDS.has(event.kind);
  return html`<li class=${isCause(event) ? 'cause' : ''}>
    <time datetime=${event.at} title=${new Date(event.at).toLocaleString()}>${formatTime(event.at)}</time>
    <span class="object">${isLinked ? html`<a href=${`#/${event.kind}/${encodeURIComponent(target)}`}>${shortName(event.name)}</a>` : shortName(event.name)}</span>
    <span class="message">${event.reason || event.summary}</span>
    <span class="source">${event.source}</span>
  </li>`;
});

export const EventsView = ({ feed }) => html`<h1 class="sr-only">Events</h1><${Timeline} feed=${feed} />`;
