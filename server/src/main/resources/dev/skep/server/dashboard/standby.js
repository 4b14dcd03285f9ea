// The standby copies of volumes.

import { get } from './api.js';
import { Age, Health, Link, usePolling } from './components.js';
import { pluralize } from './format.js';
import { severity } from './model.js';
import { html } from './preact.js';

/** Shows the age of a complete standby copy, and the pause that it caused. */
export const StandbyAge = ({ standby }) => html`<${Age} time=${standby.capturedAt} /> old, pause ${standby.pauseMillis} ms`;

/** Lists the standby copies of a service's volumes. Renders nothing if it has none. */
export function Standbys({ feed, service }) {
  const { value = [] } = usePolling(() => get('/volumes'), feed.events.findLast((event) => event.kind === 'volume'));
  const volumes = value.filter(({ standby, copies }) => standby && copies.some((copy) => copy.services.includes(service.name)));
  return volumes.length > 0 && html`<section aria-label="Standby copies">
    <h2>Standby copies</h2>
    <table class="list">
      <thead><tr><th>Volume</th><th>Health</th><th>Node</th><th>Copy</th><th>Skipped</th></tr></thead>
      <tbody>${volumes.map(({ name, standby }) => html`<tr key=${name}>
        <th scope="row"><${Link} kind="volume" name=${name} /></th>
        <td><${Health} health=${standby.health} /><p class="detail">${severity(standby.health) > 0 ? standby.health.message : standby.problem?.message}</p></td>
        <td>${standby.node}</td>
        <td>${standby.capturedAt ? html`<${StandbyAge} standby=${standby} />` : 'none'}</td>
        <td>${pluralize(standby.skippedRounds, 'round')}</td>
      </tr>`)}</tbody>
    </table>
  </section>`;
}
