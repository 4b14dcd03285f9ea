// The list pages. Each page defines its columns and passes them to the shared table.

import { get } from './api.js';
import { ErrorMessage } from './actions.js';
import { Age, Health, Image, Labels, labelTexts, Link, Ports, Remaining, Swatch, usePolling } from './components.js';
import { formatBytes, stripDigest } from './format.js';
import { activeTasks, idleState, roleOf, severity, taskCount, totalReservations } from './model.js';
import { html } from './preact.js';
import { StandbyAge } from './standby.js';
import { Table } from './table.js';
import { CpuMeter, MemoryMeter, useUsage } from './usage.js';

const NAME = { title: 'Name', text: (row) => row.name };
const STACK = { title: 'Stack', text: (row) => row.stack, render: (row) => row.stack && html`<${Link} kind="stack" name=${row.stack} />` };
const LABELS = { title: 'Labels', optional: true, text: (row) => labelTexts(row.labels).join(' '), render: (row) => html`<${Labels} labels=${row.labels} />` };
export const HEALTH = {
  title: 'Health',
  text: ({ health }) => `${health.state} ${health.reason} ${health.message}`,
  sortKey: ({ health }) => -severity(health),
  render: ({ health }) => html`<${Health} health=${health} />${severity(health) > 0 && html`<p class="detail">${health.message}</p>`}`,
};
const TASKS = { title: 'Tasks', sortKey: (row) => row.running, render: (row) => taskCount(row) };

const numberColumn = (title, value, format = String) => ({ title, sortKey: value, render: (row) => format(value(row)) });

const ageColumn = (title, field) => ({
  title,
  optional: true,
  sortKey: (row) => -Date.parse(row[field]),
  render: (row) => html`<${Age} time=${row[field]} /> ago`,
});

const ListPage = ({ title, name, columns, rows }) =>
  html`<${Table} heading=${html`<h1>${title}</h1>`} noun=${title.toLowerCase()} initialQuery=${name} columns=${columns} rows=${rows} />`;

const serviceRows = (cluster) =>
  [...cluster.services.values()].map((service) => ({ ...service, hue: cluster.hues.get(service.id) }));

const publishedPorts = (row) => row.ports.map((port) => port.published);
const PORTS = { title: 'Ports', optional: true, text: (row) => publishedPorts(row).join(' '), render: (row) => html`<${Ports} ports=${row.ports} />` };

const STACK_COLUMNS = [
  { ...NAME, render: (stack) => html`<${Link} kind="stack" name=${stack.name} />` },
  HEALTH,
  numberColumn('Services', (stack) => stack.services),
  TASKS,
  PORTS,
  { ...numberColumn('Revision', (stack) => stack.revision), optional: true },
  ageColumn('Applied', 'appliedAt'),
];

const EXPIRES = {
  title: 'Expires',
  sortKey: (stack) => (stack.expiresAt ? Date.parse(stack.expiresAt) : Number.MAX_SAFE_INTEGER),
  render: (stack) => stack.expiresAt && html`in <${Remaining} time=${stack.expiresAt} />`,
};

export function StacksView({ cluster, name }) {
  const byStack = Map.groupBy(serviceRows(cluster), (service) => service.stack);
  const rows = [...cluster.stacks.values()].map((stack) => {
    const services = byStack.get(stack.name) ?? [];
    const sum = (field) => services.filter((service) => !idleState(service)).reduce((total, service) => total + service[field], 0);
    return { ...stack, running: sum('running'), desired: sum('desired'), ports: services.flatMap((service) => service.ports) };
  });
  return html`<${ListPage} title="Stacks" name=${name} columns=${rows.some((stack) => stack.expiresAt) ? [...STACK_COLUMNS, EXPIRES] : STACK_COLUMNS} rows=${rows} />`;
}

const SERVICE_COLUMNS = [
  { ...NAME, render: (service) => html`<${Swatch} hue=${service.hue} /><${Link} kind="service" name=${service.name} />` },
  HEALTH,
  TASKS,
  { ...STACK, optional: true },
  { title: 'Mode', optional: true, text: (service) => service.mode },
  { title: 'Image', optional: true, text: (service) => stripDigest(service.image), render: (service) => html`<${Image} name=${service.image} />` },
  PORTS,
  ageColumn('Updated', 'updatedAt'),
];

export const ServicesView = ({ cluster, name }) =>
  html`<${ListPage} title="Services" name=${name} columns=${SERVICE_COLUMNS} rows=${serviceRows(cluster)} />`;

const meterColumn = (title, Meter, load) => ({
  title,
  optional: true,
  sortKey: (node) => (node.usage ? load(node.usage) : -1),
  render: (node) => node.state !== 'down' && html`<${Meter} node=${node} usage=${node.usage} reserved=${node.reserved} />`,
});

const NODE_COLUMNS = [
  { title: 'Name', text: (node) => `${node.hostname} ${node.address}`, render: (node) => html`<${Link} kind="node" id=${node.id} name=${node.hostname} /><p class="detail">${node.address}</p>` },
  HEALTH,
  { title: 'Role', text: roleOf },
  { title: 'Availability', optional: true, text: (node) => node.availability },
  numberColumn('Tasks', (node) => node.tasks),
  meterColumn('CPU', CpuMeter, (usage) => usage.cpu / usage.cores),
  meterColumn('Memory', MemoryMeter, (usage) => usage.memoryBytes / usage.memoryTotalBytes),
  { title: 'Engine', optional: true, text: (node) => node.host.engineVersion },
  LABELS,
];

export function NodesView({ cluster, name }) {
  const usage = useUsage();
  const rows = [...cluster.nodes.values()].map((node) => {
    const tasks = activeTasks(cluster.tasksByNode, node.id);
    return { ...node, tasks: tasks.length, usage: usage.get(node.id), reserved: totalReservations(cluster, tasks) };
  });
  return html`<${ListPage} title="Nodes" name=${name} columns=${NODE_COLUMNS} rows=${rows} />`;
}

/**
 * A list of objects that the feed does not mirror. The list is polled, and reloaded after each event of that
 * `kind`. `toRows` converts an object to its rows.
 */
function PolledList({ feed, kind, toRows = (object) => [object], ...page }) {
  const lastEvent = feed.events.findLast((event) => event.kind === kind);
  const { value, error } = usePolling(() => get(`/${kind}s`), lastEvent);
  return html`
    ${error && html`<${ErrorMessage} error=${error} />`}
    ${value && html`<${ListPage} ...${page} rows=${value.flatMap(toRows)} />`}
  `;
}

const standbyProblem = ({ standby }) => (standby && severity(standby.health) > 0 ? standby.health.message : '');

/** Returns the state of a move, an error, or the standby's problem, which concern only the copy that the volume is bound to. */
function volumeNote({ volume, nodeId }) {
  if (nodeId !== volume.nodeId) return '';
  return volume.move ? `${['fencing', 'promoting'].includes(volume.move.phase) ? 'Failing over' : 'Moving'} to ${volume.move.node}: ${volume.move.phase}` : volume.hold || volume.moveError || volume.startError || standbyProblem(volume);
}

const VOLUME_STATUS_CLASSES = { bound: 'ok', missing: 'error', incomplete: 'pending' };

/** Returns the standby if the copy holds its latest round. */
const roundOf = ({ status, node, volume: { standby } }) => status === 'standby' && standby?.capturedAt && standby.node === node && standby;

function volumeClass(copy) {
  if (copy.status !== 'standby') return VOLUME_STATUS_CLASSES[copy.status] ?? '';
  return copy.volume.standby?.stale ? 'error' : roundOf(copy) ? 'ok' : 'pending';
}

const VOLUME_COLUMNS = [
  NAME,
  {
    title: 'Node',
    text: (copy) => copy.node,
    render: (copy) => html`<${Link} kind="node" id=${copy.nodeId} name=${copy.node} />${copy.nodeState !== 'ready' && html` <span class="chip error">${copy.nodeState}</span>`}`,
  },
  {
    title: 'Status',
    text: (copy) => `${copy.status} ${volumeNote(copy)}`,
    render: (copy) => html`<span class=${`state ${volumeClass(copy)}`}>${copy.status}</span><p class="detail">${roundOf(copy) ? html`<${StandbyAge} standby=${roundOf(copy)} />` : volumeNote(copy)}</p>`,
  },
  {
    title: 'Used by',
    text: (copy) => copy.services.join(' ') || 'unused',
    render: (copy) => (copy.services.length === 0 ? html`<span class="muted">unused</span>` : copy.services.map((name, i) => html`${i > 0 && ', '}<${Link} kind="service" name=${name} />`)),
  },
];

/** A volume with the same name can exist on several nodes, and each copy gets its own row. */
const volumeRows = (volume) => volume.copies.map((copy) => ({ ...copy, id: `${volume.name}/${copy.nodeId}`, name: volume.name, volume }));

export const VolumesView = ({ feed, name }) =>
  html`<${PolledList} feed=${feed} kind="volume" title="Volumes" name=${name} columns=${VOLUME_COLUMNS} toRows=${volumeRows} />`;

const NETWORK_COLUMNS = [
  { ...NAME, render: (network) => html`${network.name}<p class="detail">${network.waitingOn}</p>` },
  STACK,
  { title: 'Driver', optional: true, text: (network) => network.driver },
  { title: 'Subnet', text: (network) => network.pools.map((pool) => pool.subnet).join(', ') },
  { title: 'Addresses', sortKey: (network) => network.used, render: (network) => network.capacity > 0 && `${network.used} of ${network.capacity.toLocaleString('en')}` },
  { title: 'Options', optional: true, text: (network) => ['attachable', 'internal', 'encrypted', 'ipv6'].filter((option) => network[option]).join(', ') },
  LABELS,
  ageColumn('Created', 'createdAt'),
];

export const NetworksView = ({ feed, name }) =>
  html`<${PolledList} feed=${feed} kind="network" title="Networks" name=${name} columns=${NETWORK_COLUMNS} />`;

const PAYLOAD_COLUMNS = [
  NAME,
  STACK,
  numberColumn('Size', (payload) => payload.sizeBytes, formatBytes),
  {
    title: 'Used by',
    text: (payload) => payload.services.join(' ') || 'unused',
    render: (payload) =>
      payload.services.length === 0
        ? html`<span class="muted">unused</span>`
        : payload.services.map(
            (name, i) => html`${i > 0 && ', '}<${Link} kind="service" name=${name} />${payload.outdatedServices.includes(name) && html` <span class="chip error">old version</span>`}`,
          ),
  },
  numberColumn('Versions', (payload) => payload.versions),
  LABELS,
  ageColumn('Created', 'createdAt'),
  ageColumn('Updated', 'updatedAt'),
];

export const SecretsView = ({ feed, name }) =>
  html`<${PolledList} feed=${feed} kind="secret" title="Secrets" name=${name} columns=${PAYLOAD_COLUMNS} />`;

export const ConfigsView = ({ feed, name }) =>
  html`<${PolledList} feed=${feed} kind="config" title="Configs" name=${name} columns=${PAYLOAD_COLUMNS} />`;
