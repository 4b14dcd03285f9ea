import { get, path } from './api.js';
import { Properties, usePolling } from './components.js';
import { html } from './preact.js';

const WIDTH = 240;
const HEIGHT = 96;

/** Shows the bounds, the latest decision, and a chart of load against replicas, if the service is autoscaled. */
export function Autoscale({ service }) {
  const { value: status } = usePolling(() => get(path`/services/${service.id}/autoscale`), service.version);
  if (!status?.max) return null;
  return html`<section>
    <h2>Autoscaling</h2>
    <${Properties} entries=${[['Bounds', `${status.min} to ${status.max} replicas`], ['Load', status.load], ['Decision', status.message]]} />
    ${status.samples.length > 1 && html`<${LoadChart} samples=${status.samples} max=${status.max} />`}
  </section>`;
}

/** The load is drawn as the number of replicas that it requires, so both series share one axis. */
function LoadChart({ samples, max }) {
  const required = samples.map(({ replicas, loadPercent }) => (loadPercent == null ? null : (replicas * loadPercent) / 100));
  const top = Math.max(max, ...required, ...samples.map((each) => each.replicas));
  const point = (i, value) => `${((i * WIDTH) / (samples.length - 1)).toFixed(1)},${(HEIGHT - 2 - ((HEIGHT - 4) * value) / top).toFixed(1)}`;
  const steps = samples.map((each, i) => `${point(Math.max(0, i - 1), each.replicas)} ${point(i, each.replicas)}`).join(' ');
  // A round without measurements leaves a gap in the line.
  const load = required.map((value, i) => (value === null ? '' : `${required[i - 1] == null ? 'M' : 'L'}${point(i, value)}`)).join('');
  const minutes = Math.max(1, Math.round((Date.parse(samples.at(-1).at) - Date.parse(samples[0].at)) / 60_000));
  return html`<div class="charts autoscale"><figure>
    <figcaption>Replicas (area) and the replicas that the load requires (dashed), from 0 to ${Math.round(top)} <b>last ${minutes} min</b></figcaption>
    <svg viewBox=${`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" aria-hidden="true">
      <polygon points=${`0,${HEIGHT} ${steps} ${WIDTH},${HEIGHT}`} /><polyline points=${steps} /><path d=${load} />
    </svg>
  </figure></div>`;
}
