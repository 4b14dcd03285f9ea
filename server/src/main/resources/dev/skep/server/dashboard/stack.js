import { get, path, post } from './api.js';
import { ActionButtons, command, DialogButton, ErrorMessage } from './actions.js';
import { Diff } from './diff.js';
import { Timeline } from './events.js';
import { manages } from './identity.js';
import { LogsOnRequest } from './logs.js';
import { hue, idleState, severity, statusClass, tasksOf } from './model.js';
import { Age, Health, HealthNotice, NotFound, Outcome, Ports, Remaining, usePolling, useRequest } from './components.js';
import { html } from './preact.js';
import { RouteLinks } from './routes.js';
import { shortName } from './format.js';

export function StackView({ feed, cluster, name }) {
  const stack = [...cluster.stacks.values()].find((each) => each.name === name);
  if (!stack) return html`<${NotFound} resource=${`Stack ${name}`} />
    <${LogsOnRequest} key=${`removed ${name}`} label="Show archived logs" kind="stack" objectId=${name} stack=${name} removed />`;
  const services = [...cluster.services.values()].filter((each) => each.stack === name).sort((a, b) => a.name.localeCompare(b.name));
  const editable = manages(feed.identity, name);
  return html`
    <div class="title">
      <h1>${name}</h1>
      <${Health} health=${stack.health} />
      <p class="muted">Revision ${stack.revision}, applied <${Age} time=${stack.appliedAt} /> ago</p>
      ${stack.expiresAt && html`<p class="muted">Expires in <${Remaining} time=${stack.expiresAt} />, with the volumes that it created</p>`}
      ${editable && html`<p class="buttons"><a class="button" href=${`#/apply/${encodeURIComponent(name)}`}>Edit</a></p>`}
    </div>
    <${HealthNotice} health=${stack.health} />
    <${RouteLinks} cluster=${cluster} kind="stack" name=${name} version=${stack.revision} />
    <${Topology} key=${stack.revision} cluster=${cluster} services=${services} />
    <${Revisions} name=${name} revision=${stack.revision} health=${stack.health} editable=${editable} />
    ${editable && html`<${Manifest} name=${name} revision=${stack.revision} />`}
    <${LogsOnRequest} key=${name} label="Show logs" kind="stack" objectId=${name} stack=${name} />
    <${Timeline} feed=${feed} kind="stack" objectRef=${name} names=${[name, ...services.map((service) => service.name)]} />
  `;
}

/** A diagram of a stack. From left to right, it shows published ports, services with their tasks, and networks. */
function Topology({ cluster, services }) {
  const { value = [] } = useRequest(() => Promise.all(services.map((service) => get(path`/services/${service.id}`))), services.length);
  const networksByService = new Map(value.map((detail) => [detail.service.id, networksOf(detail)]));
  const networks = [...new Set([...networksByService.values()].flat())].sort();
  return html`<div class="topology-frame" tabindex="0" role="region" aria-label="Services and networks"><table class="topology">
    <thead><tr><th><span class="sr-only">Published ports</span></th><th>Service</th>
      ${networks.map((network, i) => html`<th class="network" style=${{ '--hue': hue(i) }}>${shortName(network, services[0]?.stack)}</th>`)}</tr></thead>
    <tbody>
      ${services.map(
        (service) => html`<tr key=${service.id}>
          <td class="ports"><${Ports} ports=${service.ports} /></td>
          <td><a class="service-card" style=${{ '--hue': cluster.hues.get(service.id) }} href=${`#/service/${encodeURIComponent(service.name)}`}>
            <b>${shortName(service.name, service.stack)}</b>
            ${severity(service.health) > 0 && html`<${Health} health=${service.health} />`}
            <span class="slots" role="img" aria-label=${runningLabel(service)}>${tasksOf(cluster.tasksByService, service.id, false).map((task) => html`<i class=${statusClass(task)} title=${`${task.name}: ${task.state}`}></i>`)}</span>
          </a></td>
          ${networks.map((network, i) => html`<td class="network" style=${{ '--hue': hue(i) }}>${networksByService.get(service.id)?.includes(network) && html`<i class="attachment" role="img" aria-label="Attached"></i>`}</td>`)}
        </tr>`,
      )}
    </tbody>
  </table></div>`;
}

const runningLabel = (service) => idleState(service) ?? `${service.running} of ${service.desired} tasks running`;

const networksOf = ({ addresses, swarm }) =>
  addresses.length > 0
    ? addresses.map((address) => address.network).filter((network) => network !== 'ingress')
    : (swarm.Spec?.TaskTemplate?.Networks ?? []).map((network) => network.Target);

function Revisions({ name, revision, health, editable }) {
  const { value } = usePolling(() => get(path`/stacks/${name}/revisions`), `${name} ${revision} ${health.reason}`);
  return value && html`<section aria-label="Revisions">
    <h2>Revisions</h2>
    <table class="list">
      <thead><tr><th>Revision</th><th>Outcome</th><th class="wide-only">Applied</th><th class="wide-only">Applied by</th><th class="wide-only">Changes</th><th><span class="sr-only">Actions</span></th></tr></thead>
      <tbody>
        ${[...value].reverse().map(
          (each) => html`<tr key=${each.number}>
            <th scope="row">${each.number} ${runningChip(each)}</th>
            <td><${Outcome} outcome=${each.outcome} />${each.message && html`<p class="reason">${each.message}</p>`}</td>
            <td class="wide-only"><${Age} time=${each.appliedAt} /> ago</td>
            <td class="wide-only">${each.appliedBy}</td>
            <td class="reason wide-only">${each.changes}</td>
            <td>${each.current ? html`<span class="muted">Latest</span>` : editable && html`<${RollbackButton} name=${name} to=${each.number} converged=${each.outcome === 'Converged'} />`}</td>
          </tr>`,
        )}
      </tbody>
    </table>
  </section>`;
}

const runningChip = ({ running, runningServices, services }) =>
  (running || runningServices > 0) && html`<span class="chip">${running ? 'Running' : `${runningServices} of ${services} services`}</span>`;

const RollbackButton = ({ name, to, converged }) => html`<${DialogButton} label=${converged ? 'Roll back' : 'Deploy anyway'} title=${`Roll back ${name} to revision ${to}`}>
  ${(close) => html`<${RollbackPreview} name=${name} to=${to} close=${close} />`}
<//>`;

function RollbackPreview({ name, to, close }) {
  const rollBack = (dryRun, query = '') => post(path`/stacks/${name}/rollback` + query, { to, dryRun });
  const { value, error } = useRequest(() => rollBack(true), to);
  if (error) return html`<${ErrorMessage} error=${error} />`;
  return value && html`
    <${Diff} changes=${value} />
    <${ActionButtons} label="Roll back" cli=${command('stack', 'rollback', name, '--to', to)} action=${(query) => rollBack(false, query)} close=${close} />
  `;
}

function Manifest({ name, revision }) {
  const { value } = useRequest(() => get(path`/stacks/${name}`), revision);
  return value && html`<details class="manifest"><summary>Applied manifest</summary><pre tabindex="0">${value.manifest}</pre></details>`;
}
