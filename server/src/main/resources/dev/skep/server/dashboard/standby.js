// The standby copies of volumes.

import { Age, Health, Link, useObjects } from './components.js';
import { pluralize } from './format.js';
import { severity } from './model.js';
import { html } from './preact.js';
import { Section } from './table.js';

/** Shows the age of a complete standby copy, and the pause that it caused. */
export const StandbyAge = ({ standby }) => html`<${Age} time=${standby.capturedAt} /> old, pause ${standby.pauseMillis} ms`;

/** Lists the standby copies of a service's volumes. Renders nothing if it has none. */
export function Standbys({ feed, service }) {
  const { value = [] } = useObjects(feed, 'volume');
  return html`<${StandbyTable} volumes=${value.filter(({ standby, copies }) => standby && copies.some((copy) => copy.services.includes(service.name)))} />`;
}

export const StandbyTable = ({ volumes }) =>
  html`<${Section} title="Standby copies" columns=${['Volume', 'Health', 'Node', 'Copy', 'Skipped']} rows=${volumes.map(({ name, standby }) => [
    html`<${Link} kind="volume" name=${name} />`,
    html`<${Health} health=${standby.health} /><p class="detail">${severity(standby.health) > 0 ? standby.health.message : standby.problem?.message}</p>`,
    standby.node,
    standby.capturedAt ? html`<${StandbyAge} standby=${standby} />` : 'none',
    pluralize(standby.skippedRounds, 'round'),
  ])} />`;
