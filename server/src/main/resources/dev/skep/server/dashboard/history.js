// Graphs of the last seven days, with deployments and failures marked.

import { get, path } from './api.js';
import { Chart, UNITS } from './chart.js';
import { Loading, memo, usePolling } from './components.js';
import { formatDateTime, pluralize, shortName } from './format.js';
import { html, useState } from './preact.js';

/** Nodes read more files for a longer range, so it is polled less often. */
const RANGES = [
  { label: '1h', hours: 1, pollMs: 15_000 },
  { label: '6h', hours: 6, pollMs: 30_000 },
  { label: '24h', hours: 24, pollMs: 60_000 },
  { label: '7d', hours: 168, pollMs: 120_000 },
];

const USAGE_CHARTS = [
  { name: 'CPU', field: 'cpu', unit: UNITS.cores },
  { name: 'Memory', field: 'memoryBytes', unit: UNITS.bytes },
  { name: 'Disk', field: 'diskBytes', unit: UNITS.bytes },
];

const TRAFFIC_CHARTS = [
  { name: 'Requests per minute', field: 'requestsPerSecond', factor: 60, unit: UNITS.count },
  { name: '5xx errors per minute', field: 'errorsPerSecond', factor: 60, unit: UNITS.count, colorName: 'error' },
  { name: 'Average latency', field: 'latencyMillis', unit: UNITS.millis },
];

/** The reasons of the events that start a deployment. Every warning is marked as a failure. */
const DEPLOYMENTS = ['ServiceCreated', 'ServiceUpdated', 'ServiceRestarted', 'ServiceRolledBack', 'StackApplied', 'StackRolledBack', 'StackRestored'];

const MAX_LISTED_MARKERS = 100;

/** The range is kept when the user opens another page. */
let lastRange = RANGES[1];

/** Returns the warnings of an object, and the deployments of some services and their stacks. */
async function getEvents(kind, id, services, since) {
  const [warnings, deployments] = await Promise.all([
    get(path`/events?kind=${kind}&ref=${id}&warnings=true&since=${since}`),
    get(path`/events?reason=${DEPLOYMENTS}&since=${since}`),
  ]);
  const objects = new Set(services.flatMap((service) => [`service ${service.name}`, `stack ${service.stack}`]));
  return [
    ...warnings.filter((event) => event.warning),
    ...deployments.filter((event) => DEPLOYMENTS.includes(event.summary) && objects.has(`${event.kind} ${event.name}`)),
  ];
}

/** The graphs of a service. With `route`, the traffic is that of one of its routes. */
export const ServiceHistory = ({ service, route = '' }) => html`<${History} key=${service.id} trigger=${service.revision} trafficFirst=${route !== ''}
  load=${(range) => get(path`/services/${service.id}/metric-history?route=${route}&range=${range}`)}
  loadEvents=${(since) => getEvents('service', service.id, [service], since)} />`;

/** The graphs of a node. They mark the deployments of the services that have tasks on it. */
export function NodeHistory({ feed, node }) {
  const loadEvents = (since) => {
    const tasks = [...(feed.cluster.tasksByNode.get(node.id)?.values() ?? [])];
    return getEvents('node', node.id, tasks.flatMap((task) => feed.cluster.services.get(task.serviceId) ?? []), since);
  };
  return html`<${History} trigger=${node.state} load=${(range) => get(path`/nodes/${node.id}/metric-history?range=${range}`)} loadEvents=${loadEvents} />`;
}

function History(props) {
  const [range, setRange] = useState(lastRange);
  return html`<section class="metric-history" aria-label="Metrics">
    <header>
      <h2>Metrics</h2>
      <p class="ranges" role="group" aria-label="Time range">
        ${RANGES.map((each) => html`<button class="borderless" aria-pressed=${String(each === range)} onClick=${() => setRange((lastRange = each))}>${each.label}</button>`)}
      </p>
    </header>
    <${RangeHistory} key=${range.label} range=${range} ...${props} />
  </section>`;
}

function RangeHistory({ range, load, loadEvents, trigger, trafficFirst }) {
  // A node that has timed out is queried again early, because it may only have had a cold disk cache.
  const [missing, setMissing] = useState(0);
  const { value, error } = usePolling(async () => {
    const history = await load(`${range.hours}h`);
    setMissing(history.missing.length);
    return { history, events: await loadEvents(history.from) };
  }, `${trigger} ${missing}`, range.pollMs);
  return html`${(error || !value) && html`<${Loading} error=${error} />`}${value && html`<${Graphs} ...${value} trafficFirst=${trafficFirst} />`}`;
}

function toMarkers(events, from, to) {
  return events
    .map((event) => ({ time: Math.max(from, Date.parse(event.firstAt ?? event.at)), end: Math.min(to, Date.parse(event.at)), failure: event.warning, event }))
    .filter(({ time, end }) => time <= end)
    .sort((a, b) => b.time - a.time);
}

const Graphs = memo(({ history, events, trafficFirst }) => {
  const [from, to, step] = [Date.parse(history.from), Date.parse(history.to), 1000 * history.stepSeconds];
  const times = Array.from({ length: Math.floor((to - from) / step) + 1 }, (_, i) => from + i * step);
  const points = new Map(history.points.map((point) => [Date.parse(point.at), point]));
  const valuesOf = ({ field, factor = 1 }) => times.map((time) => points.get(time)?.[field]).map((value) => (value == null ? null : value * factor));
  const markers = toMarkers(events, from, to);
  const hasTraffic = history.points.some((point) => point.requestsPerSecond > 0);
  const charts = trafficFirst ? [...TRAFFIC_CHARTS, ...USAGE_CHARTS] : [...USAGE_CHARTS, ...(hasTraffic ? TRAFFIC_CHARTS : [])];
  return html`
    ${[...Map.groupBy(history.missing, (node) => node.reason)].map(
      ([reason, nodes]) => html`<p class="warning">Data from ${nodes.map((node) => node.name).join(', ')} is missing: ${reason}</p>`,
    )}
    ${history.warnings.map((message) => html`<p class="warning">${message}</p>`)}
    ${points.size === 0
      ? html`<p class="muted">No samples in this period.</p>`
      : html`<div class="charts">
          ${charts.map((chart) => html`<${Chart} key=${chart.field} ...${chart} group="history" times=${times} end=${to} values=${valuesOf(chart)} markers=${markers} />`)}
        </div>
        <${Markers} markers=${markers} step=${step} />`}
  `;
});

function Markers({ markers, step }) {
  const failures = markers.filter((marker) => marker.failure).length;
  return html`<details class="markers">
    <summary>
      <span class="mark-deployment">${pluralize(markers.length - failures, 'deployment')}</span>
      <span class="mark-failure">${pluralize(failures, 'failure')}</span>
      <span>${step / 60_000}-minute averages</span>
    </summary>
    <ol>
      ${markers.slice(0, MAX_LISTED_MARKERS).map(({ time, failure, event }) => html`<li class=${failure ? 'mark-failure' : 'mark-deployment'}>
        <time>${formatDateTime(time)}</time> <b>${shortName(event.name)}</b> ${event.reason || event.summary}${event.count > 1 && ` (×${event.count})`}
      </li>`)}
      ${markers.length > MAX_LISTED_MARKERS && html`<li>For earlier events, run <code>skep events</code>.</li>`}
    </ol>
  </details>`;
}
