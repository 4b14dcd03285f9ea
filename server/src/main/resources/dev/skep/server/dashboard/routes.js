// The HTTP routes that the proxy serves.

import { get, path } from './api.js';
import { Link, Loading, NotFound, Properties, usePolling } from './components.js';
import { formatAge } from './format.js';
import { ServiceHistory } from './history.js';
import { ListPage } from './lists.js';
import { html } from './preact.js';

/** The CSS class of each state, worst first. */
const STATE_CLASSES = { failed: 'error', degraded: 'error', pending: 'pending', suspended: 'pending', ready: 'ok' };

/** The change feed has no routes, so they are polled, and polled early when a health condition or `version` changes. */
const useRoutes = (cluster, query = '', version = 0) => usePolling(() => get(`/routes${query}`), `${cluster.healthChanges} ${version}`);

/** A browser cannot open the URL of a wildcard host. */
const RouteUrl = ({ route }) =>
  route.name.startsWith('*') ? route.url : html`<a href=${route.url} target="_blank" rel="noopener noreferrer">${route.url}</a>`;

const RouteState = ({ route }) => html`<span class=${`health ${STATE_CLASSES[route.state]}`}>${route.state}</span>`;

function certificate({ tls, expiresAt }) {
  if (!expiresAt) return tls === 'none' ? tls : `${tls}, not issued`;
  const expiry = Date.parse(expiresAt);
  return expiry > Date.now() ? `${tls}, expires in ${formatAge(new Date().toISOString(), expiry)}` : `${tls}, expired`;
}

function errors({ traffic }) {
  if (!traffic?.requests) return '-';
  return traffic.errors ? `${traffic.errors} (${Math.floor((100 * traffic.errors) / traffic.requests) || '<1'}%)` : '0';
}

const latency = ({ traffic }) => (traffic?.requests ? `${traffic.latencyMillis} ms` : '-');

const trafficSummary = (route) =>
  route.traffic.requests
    ? `Last 5 minutes: requests ${route.traffic.requests}, errors ${errors(route)}, latency ${latency(route)}`
    : 'No requests in the last 5 minutes';

const COLUMNS = [
  { title: 'URL', text: (route) => route.url, render: (route) => html`<${Link} kind="route" name=${route.name} label=${route.url} />` },
  { title: 'Service', optional: true, text: (route) => route.service, render: (route) => html`<${Link} kind="service" name=${route.service} />` },
  { title: 'Certificate', optional: true, text: certificate, sortKey: (route) => route.expiresAt ?? '' },
  { title: 'Requests (5 min)', optional: true, text: (route) => String(route.traffic?.requests ?? '-'), sortKey: (route) => route.traffic?.requests ?? -1 },
  { title: 'Errors', optional: true, text: errors, sortKey: (route) => route.traffic?.errors ?? -1 },
  { title: 'Latency', optional: true, text: latency, sortKey: (route) => route.traffic?.latencyMillis ?? -1 },
  {
    title: 'Status',
    text: (route) => `${route.state} ${route.reason} ${route.message}`,
    sortKey: (route) => Object.keys(STATE_CLASSES).indexOf(route.state),
    render: (route) => html`<${RouteState} route=${route} />${route.message && html`<div class="detail">${route.message}</div>`}`,
  },
];

/** The list of all routes. `name` is the initial search. */
export function RoutesView({ cluster, name }) {
  const { value, error } = useRoutes(cluster);
  const rows = value?.map((route) => ({ ...route, id: route.name }));
  return html`<${ListPage} title="Routes" name=${name} columns=${COLUMNS} rows=${rows} error=${error} />`;
}

/** The status and the graphs of one route. */
export function RouteView({ cluster, name }) {
  const { value, error } = useRoutes(cluster);
  if (!value) return html`<${Loading} error=${error} />`;
  // A problem with a certificate names only the host.
  const route = value.find((each) => each.name === name) ?? value.find((each) => each.name.startsWith(`${name}/`));
  const service = [...cluster.services.values()].find((each) => each.name === route?.service);
  if (!service) return html`<${NotFound} resource=${`Route ${name}`} />`;
  return html`
    <div class="title"><h1 class="long">${route.name}</h1><${RouteState} route=${route} /></div>
    ${route.message && html`<p class=${`warning ${STATE_CLASSES[route.state]}`}><b>${route.reason}</b> ${route.message}</p>`}
    <${Properties} entries=${[
      ['URL', html`<${RouteUrl} route=${route} />`],
      ['Service', html`<${Link} kind="service" name=${route.service} />`],
      ['Port', route.port > 0 && route.port],
      ['Redirect', route.redirect],
      ['Certificate', certificate(route)],
    ]} />
    <${ServiceHistory} service=${service} route=${route.name} />
  `;
}

/** Links to the routes of a service or stack. Renders nothing if it has none. */
export function RouteLinks({ cluster, kind, name, version }) {
  const { value = [] } = useRoutes(cluster, path`?${kind}=${name}`, version);
  return value.length > 0 && html`<ul class="routes" aria-label="Routes">
    ${value.map(
      (route) => html`<li key=${route.name}>
        <${RouteUrl} route=${route} />
        ${route.state !== 'ready' && html` <${RouteState} route=${route} /> <span class="muted">${route.message}</span>`}
        ${route.traffic && html`<div class="muted">${trafficSummary(route)}</div>`}
      </li>`,
    )}
  </ul>`;
}
