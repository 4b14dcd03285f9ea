import { get, path } from './api.js';
import { html, useEffect, useState } from './preact.js';
import { formatBytes } from './format.js';

/** Polling interval, which matches the interval at which nodes sample their resource usage. */
const POLL_INTERVAL_MS = 10_000;

/** Polls `load` while the page is visible and returns the latest result. Stops if the API responds with 404. */
function usePolling(load, initial) {
  const [result, setResult] = useState(initial);
  useEffect(() => {
    let active = true;
    let timer;
    const poll = async () => {
      if (!document.hidden) {
        try {
          setResult(await load());
        } catch (error) {
          if (error.status === 404) return;
        }
      }
      if (active) timer = setTimeout(poll, POLL_INTERVAL_MS);
    };
    poll();
    return () => {
      active = false;
      clearTimeout(timer);
    };
  }, []);
  return result;
}

/** Returns the current resource usage of each node, keyed by node ID. */
export const useUsage = () =>
  usePolling(async () => new Map((await get('/usage?tasks=false')).nodes.map((node) => [node.node, node])), new Map());

/** Shows a node's CPU and memory usage and reservations relative to its capacity. */
export function Meters({ node, usage, reserved }) {
  const { nanoCpus, memoryBytes } = node.host;
  if (!usage && !reserved.nanoCpus && !reserved.memoryBytes) return null;
  return html`<div class="meters">
    <${Meter} name="CPU" used=${usage?.cpu} reserved=${reserved.nanoCpus / 1e9} total=${usage?.cores ?? nanoCpus / 1e9} format=${formatCores} />
    <${Meter} name="Memory" used=${usage?.memoryBytes} reserved=${reserved.memoryBytes} total=${usage?.memoryTotalBytes ?? memoryBytes} format=${formatBytes} />
  </div>`;
}

const formatCores = (count) => Number(count.toFixed(1)).toString();

function Meter({ name, used, reserved, total, format }) {
  const width = (amount) => ({ width: `${total > 0 ? Math.min(100, (100 * amount) / total) : 0}%` });
  const summary = [used !== undefined && `${format(used)} in use`, reserved > 0 && `${format(reserved)} reserved`].filter(Boolean).join(', ');
  const label = `${name}: ${summary || 'no data'} (${format(total)} total)`;
  return html`<span class="meter" role="img" aria-label=${label} title=${label}>
    <span>${name}</span>
    ${reserved > 0 && html`<b style=${width(reserved)}></b>`}
    <i class=${used > 0.9 * total ? 'full' : ''} style=${width(used ?? 0)}></i>
  </span>`;
}

/** Charts of a task's CPU, memory, and network usage over the last hour. */
export function UsageCharts({ task }) {
  const usage = usePolling(() => get(path`/tasks/${task}/usage`));
  if (!usage?.samples.length) return null;
  const last = usage.samples.at(-1);
  return html`<div class="charts">
    <${Chart} name="CPU" current=${`${last.cpu.toFixed(2)} cores`} values=${usage.samples.map((each) => each.cpu)} />
    <${Chart} name="Memory" current=${formatBytes(last.memoryBytes)} values=${usage.samples.map((each) => each.memoryBytes)} />
    <${Chart} name="Received" current=${`${formatBytes(last.receivedPerSecond)}/s`} values=${usage.samples.map((each) => each.receivedPerSecond)} />
    <${Chart} name="Sent" current=${`${formatBytes(last.sentPerSecond)}/s`} values=${usage.samples.map((each) => each.sentPerSecond)} />
  </div>`;
}

function Chart({ name, current, values }) {
  const max = Math.max(...values) || 1;
  const step = 240 / Math.max(1, values.length - 1);
  const line = values.map((value, i) => `${(i * step).toFixed(1)},${(46 - (44 * value) / max).toFixed(1)}`).join(' ');
  return html`<figure>
    <figcaption>${name} <b>${current}</b></figcaption>
    <svg viewBox="0 0 240 48" preserveAspectRatio="none" aria-hidden="true">
      <polygon points=${`0,48 ${line} 240,48`} /><polyline points=${line} />
    </svg>
  </figure>`;
}
