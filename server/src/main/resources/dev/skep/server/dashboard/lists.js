// The list pages. Each page defines its columns and passes them to the shared table.

import { ErrorMessage } from './actions.js';
import { Age, Health, Image, Labels, labelTexts, Link, Links, Ports, Remaining, Swatch, useObjects } from './components.js';
import { stripDigest } from './format.js';
import { activeTasks, idleState, roleOf, severity, taskCount, totalReservations } from './model.js';
import { html } from './preact.js';
import { Table } from './table.js';
import { CpuMeter, DiskMeter, fullestDisk, MemoryMeter, useUsage } from './usage.js';

const NAME = { title: 'Name', text: (row) => row.name };
export const STACK = { title: 'Stack', optional: true, text: (row) => row.stack, render: (row) => row.stack && html`<${Link} kind="stack" name=${row.stack} />` };
export const LABELS = { title: 'Labels', optional: true, text: (row) => labelTexts(row.labels).join(' '), render: (row) => html`<${Labels} labels=${row.labels} />` };
export const HEALTH = {
  title: 'Health',
  text: ({ health }) => `${health.state} ${health.reason} ${health.message}`,
  sortKey: ({ health }) => -severity(health),
  render: ({ health }) => html`<${Health} health=${health} />${severity(health) > 0 && html`<p class="detail">${health.message}</p>`}`,
};
const TASKS = { title: 'Tasks', sortKey: (row) => row.running, render: (row) => taskCount(row) };

export const numberColumn = (title, value, format = String) => ({ title, sortKey: value, render: (row) => format(value(row)) });

export const ageColumn = (title, field) => ({
  title,
  optional: true,
  sortKey: (row) => -Date.parse(row[field]),
  render: (row) => html`<${Age} time=${row[field]} /> ago`,
});

/** Lists the services that use an object. `suffix` receives the object and the name of a service. */
export const usersColumn = (suffix) => ({
  title: 'Used by',
  text: (row) => row.services.join(' ') || 'no service',
  render: (row) =>
    row.services.length === 0 ? html`<span class="muted">no service</span>` : html`<${Links} kind="service" names=${row.services} suffix=${(name) => suffix?.(row, name)} />`,
});

/** A page with one table. `name` is the initial search, and `rows` is undefined until they have loaded. */
export const ListPage = ({ title, noun = title.toLowerCase(), name, error, ...table }) => html`
  ${error && html`<${ErrorMessage} error=${error} />`}
  ${(table.rows || !error) && html`<${Table} heading=${html`<h1>${title}</h1>`} noun=${noun} initialQuery=${name} ...${table} />`}
`;

const serviceRows = (cluster) =>
  [...cluster.services.values()].map((service) => ({ ...service, hue: cluster.hues.get(service.id) }));

const publishedPorts = (row) => row.ports.map((port) => port.published);
const PORTS = { title: 'Ports', optional: true, text: (row) => publishedPorts(row).join(' '), render: (row) => html`<${Ports} ports=${row.ports} />` };

const STACK_COLUMNS = [
  { ...NAME, render: (stack) => html`<${Link} kind="stack" name=${stack.name} />` },
  HEALTH,
  { ...numberColumn('Services', (stack) => stack.services), optional: true },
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
  STACK,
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
  { title: 'Availability', optional: true, text: (node) => node.availability + (node.spec.dedicated ? `, dedicated: ${node.spec.dedicated}` : '') },
  { ...numberColumn('Tasks', (node) => node.tasks), optional: true },
  meterColumn('CPU', CpuMeter, (usage) => usage.cpu / usage.cores),
  meterColumn('Memory', MemoryMeter, (usage) => usage.memoryBytes / usage.memoryTotalBytes),
  meterColumn('Disk', DiskMeter, (usage) => fullestDisk(usage)?.usedPercent ?? -1),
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

const NETWORK_COLUMNS = [
  { ...NAME, render: (network) => html`${network.name}<p class="detail">${network.waitingOn}</p>` },
  STACK,
  { title: 'Driver', optional: true, text: (network) => network.driver },
  { title: 'Subnet', text: (network) => network.pools.map((pool) => pool.subnet).join(', ') },
  { title: 'Addresses', optional: true, sortKey: (network) => network.used, render: (network) => network.capacity > 0 && `${network.used} of ${network.capacity.toLocaleString('en')}` },
  { title: 'Options', optional: true, text: (network) => ['attachable', 'internal', 'encrypted', 'ipv6'].filter((option) => network[option]).join(', ') },
  LABELS,
  ageColumn('Created', 'createdAt'),
];

export function NetworksView({ feed, name }) {
  const { value, error } = useObjects(feed, 'network');
  return html`<${ListPage} title="Networks" name=${name} columns=${NETWORK_COLUMNS} rows=${value} error=${error} />`;
}
