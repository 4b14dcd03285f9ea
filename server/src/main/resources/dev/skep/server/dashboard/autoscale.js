import { get, path } from './api.js';
import { Chart, UNITS } from './chart.js';
import { Properties, usePolling } from './components.js';
import { html } from './preact.js';

/** Shows the bounds, the latest decision, and a chart of load against replicas, if the service is autoscaled. */
export function Autoscale({ service }) {
  const { value: status } = usePolling(() => get(path`/services/${service.id}/autoscale`), service.version);
  if (!status?.max) return null;
  return html`<section>
    <h2>Autoscaling</h2>
    <${Properties} entries=${[['Bounds', `${status.min} to ${status.max} replicas`], ['Load', status.load], ['Decision', status.message]]} />
    ${status.samples.length > 1 && html`<${LoadChart} samples=${status.samples} />`}
  </section>`;
}

/** The load is drawn as the number of replicas that it requires, so both series share one axis. */
function LoadChart({ samples }) {
  const required = samples.map(({ replicas, loadPercent }) => (loadPercent == null ? null : (replicas * loadPercent) / 100));
  return html`<div class="charts autoscale">
    <${Chart} name="Replicas (dashed: required by the load)" unit=${UNITS.count} times=${samples.map((each) => Date.parse(each.at))}
      values=${samples.map((each) => each.replicas)} dashed=${required} />
  </div>`;
}
