import { get, path } from './api.js';
import { Chart, UNITS } from './chart.js';
import { Loading, usePolling } from './components.js';
import { html } from './preact.js';
import { formatBytes } from './format.js';
import { Table } from './table.js';

/** Returns the current resource usage of each node, keyed by node ID. */
export const useUsage = () =>
  usePolling(async () => new Map((await get('/usage?tasks=false')).nodes.map((node) => [node.node, node]))).value ?? new Map();

/** Shows a node's CPU, memory, and disk usage and its reservations relative to its capacity. */
export const Meters = (props) => html`<div class="meters"><${CpuMeter} ...${props} /><${MemoryMeter} ...${props} /><${DiskMeter} ...${props} /></div>`;

const formatCores = (count) => `${Number(count.toFixed(2))} cores`;

/** Formats two amounts as a ratio. A unit that they share is shown once, as in 1.5 / 8.0 GiB. */
function formatRatio(part, total) {
  const [number, unit] = part.split(' ');
  return `${total.endsWith(` ${unit}`) ? number : part} / ${total}`;
}

export const CpuMeter = ({ node, usage, reserved }) =>
  html`<${Meter} name="CPU" used=${usage?.cpu} reserved=${reserved.nanoCpus / 1e9} total=${usage?.cores ?? node.host.nanoCpus / 1e9} format=${formatCores} />`;

export const MemoryMeter = ({ node, usage, reserved }) =>
  html`<${Meter} name="Memory" used=${usage?.memoryBytes} reserved=${reserved.memoryBytes} total=${usage?.memoryTotalBytes ?? node.host.memoryBytes} format=${formatBytes} />`;

export const fullestDisk = (usage) => usage?.disks.toSorted((a, b) => b.usedPercent - a.usedPercent)[0];

/** Shows the node's fullest disk. Renders nothing if the node has not measured any. */
export function DiskMeter({ usage }) {
  const disk = fullestDisk(usage);
  return disk && html`<${Meter} name="Disk" used=${disk.usedBytes} total=${disk.usedBytes + disk.freeBytes} format=${formatBytes} />`;
}

function Meter({ name, used, reserved, total, format }) {
  const width = (amount) => ({ width: `${total > 0 ? Math.min(100, (100 * amount) / total) : 0}%` });
  const summary = [used !== undefined && `${format(used)} in use`, reserved > 0 && `${format(reserved)} reserved`].filter(Boolean).join(', ');
  const label = `${name}: ${summary || 'no data'} (${format(total)} total)`;
  return html`<span class="meter" role="img" aria-label=${label} title=${label}>
    <span class="name">${name}</span>
    <span class="figures">${formatRatio(used === undefined ? '–' : format(used), format(total))}</span>
    ${reserved > 0 && html`<b style=${width(reserved)}></b>`}
    <i class=${used > 0.9 * total ? 'full' : ''} style=${width(used ?? 0)}></i>
  </span>`;
}

/** A measurement reads the metadata of all files in the node's containers and volumes. */
export const DISK_POLL_INTERVAL_MS = 5 * 60_000;

const DISK_COLUMNS = [
  { title: 'Size', text: (item) => formatBytes(item.bytes), sortKey: (item) => -item.bytes },
  { title: 'Kind', text: (item) => item.kind },
  { title: 'Name', text: (item) => item.name, render: (item) => html`<span class="long">${item.name}</span>` },
  { title: 'Inodes', text: (item) => (item.inodes > 0 ? String(item.inodes) : ''), sortKey: (item) => -item.inodes, optional: true },
  { title: 'Kept because', text: (item) => item.keptBecause, optional: true },
];

/** Shows how full a node's disks are, and the largest items on them. */
export function DiskUsage({ node }) {
  const { value: usage, error } = usePolling(() => get(path`/nodes/${node.id}/disk`), node.health.reason, DISK_POLL_INTERVAL_MS);
  if (!usage) return html`<section><h2>Disk usage</h2><${Loading} error=${error} text="Measuring…" /></section>`;
  if (usage.disks.length === 0 && !usage.error) return null;
  const lines = [
    ...usage.disks.map((disk) =>
      `Disk for ${disk.holds}: ${disk.usedPercent}% of space and ${disk.inodesPercent}% of inodes used, ${formatBytes(disk.freeBytes)} free`),
    usage.totals.length > 0 && `Total by kind: ${usage.totals.map((total) => `${total.kind} ${formatBytes(total.bytes)}`).join(', ')}`,
    usage.error && `Disk usage: ${usage.error}`,
  ];
  const rows = usage.largest.map((item, id) => ({ ...item, id }));
  return html`<div class="disk-usage">
    ${rows.length > 0 ? html`<${Table} heading=${html`<h2>Disk usage</h2>`} noun="items" columns=${DISK_COLUMNS} rows=${rows} />` : html`<h2>Disk usage</h2>`}
    ${lines.filter(Boolean).map((line) => html`<p class="muted">${line}</p>`)}
  </div>`;
}

const TASK_CHARTS = [
  ['CPU', 'cpu', UNITS.cores],
  ['Memory', 'memoryBytes', UNITS.bytes],
  ['Received', 'receivedPerSecond', UNITS.byteRate],
  ['Sent', 'sentPerSecond', UNITS.byteRate],
];

/** Charts of a task's CPU, memory, and network usage over the last hour. */
export function UsageCharts({ task }) {
  const { value: usage } = usePolling(() => get(path`/tasks/${task}/usage`));
  if (!usage?.samples.length) return null;
  const times = usage.samples.map((sample) => Date.parse(sample.at));
  return html`<div class="charts task-charts">
    ${TASK_CHARTS.map(([name, field, unit]) => html`<${Chart} name=${name} unit=${unit} group="task" times=${times} values=${usage.samples.map((sample) => sample[field])} />`)}
  </div>`;
}
