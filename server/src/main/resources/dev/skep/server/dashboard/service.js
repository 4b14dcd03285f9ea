import { patch, path, post } from './api.js';
import { ActionButtons, command, DialogButton } from './actions.js';
import { Autoscale } from './autoscale.js';
import { Timeline } from './events.js';
import { GitNotice } from './git-source.js';
import { ServiceHistory } from './history.js';
import { manages } from './identity.js';
import { JobRuns, RunButton } from './job.js';
import { Logs, LogsOnRequest } from './logs.js';
import { idleState, lastFailure } from './model.js';
import { Age, Health, HealthNotice, Image, Link, NotFound, Ports, Properties } from './components.js';
import { Configuration } from './configuration.js';
import { EarlierFailures, Failure } from './failure.js';
import { html, useState } from './preact.js';
import { Rollout } from './rollout.js';
import { RouteLinks } from './routes.js';
import { Standbys } from './standby.js';
import { stripDigest } from './format.js';

/** How long a failure is considered the likely reason why a service is still progressing. */
const RECENT_FAILURE_MS = 5 * 60_000;

const isRelevant = (failed, { state }) =>
  state === 'Degraded' || (state === 'Progressing' && Date.now() - Date.parse(failed.since) < RECENT_FAILURE_MS);

const overlaps = (a, b) => a.includes(b) || b.includes(a);

export function ServiceView({ feed, cluster, name }) {
  const service = [...cluster.services.values()].find((each) => each.name === name);
  if (!service) return html`<${NotFound} resource=${`Service ${name}`} />
    <${LogsOnRequest} key=${name} label="Show archived logs" kind="service" objectId=${name} removed />`;
  const tasks = [...(cluster.tasksByService.get(service.id)?.values() ?? [])];
  const triggered = service.mode === 'triggered-job';
  const failed = lastFailure(tasks);
  const hasCanary = service.update?.state === 'updating' && tasks.some((task) => task.canary && task.desired === 'running');
  const undecided = service.waitReason?.causes.some(({ code }) => ['ErrorRateCheckExtended', 'ErrorRateUndecided'].includes(code));
  return html`
    <div class="title">
      <h1>${service.name}</h1>
      <${Health} health=${service.health} />
      <p class="muted">${idleState(service) ?? `${service.running}/${service.desired} running`}</p>
      ${manages(feed.identity, service.stack) && html`<p class="buttons">
        ${service.mode === 'replicated' && html`<${ScaleButton} service=${service} />`}
        <${UpdateImageButton} service=${service} />
        <${triggered ? RunButton : RestartButton} service=${service} />
        ${(hasCanary || undecided) && html`<${PromoteButton} service=${service} />`}
        <${RollbackButton} service=${service} />
      </p>`}
    </div>
    <${HealthNotice} health=${service.health} />
    ${service.waitingOn && !overlaps(service.waitingOn, service.health.message) && html`<p class="warning">${service.waitingOn}</p>`}
    <${Properties} entries=${[
      ['Stack', service.stack && html`<${Link} kind="stack" name=${service.stack} />`],
      ['Mode', service.mode],
      ['Image', html`<${Image} name=${service.image} />`],
      ['Ports', service.ports.length > 0 && html`<${Ports} ports=${service.ports} />`],
      ['Revision', html`${service.revision} (updated <${Age} time=${service.updatedAt} /> ago)`],
    ]} />
    <${RouteLinks} cluster=${cluster} kind="service" name=${service.id} version=${service.version} />
    ${failed && html`<${Failure} key=${failed.id} title="Last failure" task=${failed} expanded=${isRelevant(failed, service.health)} />`}
    <${EarlierFailures} key=${`failures ${service.id}`} service=${service} last=${failed?.id} />
    ${triggered ? html`<${JobRuns} key=${service.id} service=${service} />` : html`<${Rollout} service=${service} tasks=${tasks} />`}
    ${service.mode === 'replicated' && html`<${Autoscale} key=${service.id} service=${service} />`}
    ${service.mode === 'replicated' && html`<${Standbys} key=${`standbys ${service.id}`} feed=${feed} service=${service} />`}
    <${ServiceHistory} service=${service} />
    <${Configuration} service=${service} />
    <${Logs} kind="service" objectId=${service.id} stack=${service.stack} />
    <${Timeline} feed=${feed} kind="service" objectRef=${service.name} />
  `;
}

const ScaleButton = ({ service }) => html`<${DialogButton} label="Scale" title=${`Scale ${service.name}`}>
  ${(close) => html`<${ScaleForm} service=${service} close=${close} />`}
<//>`;

/** Mounted each time the dialog opens, so the input starts with the current replica count. */
function ScaleForm({ service, close }) {
  const [replicas, setReplicas] = useState(service.desired);
  return html`<form>
    <label>Replicas <input type="number" min="0" value=${replicas} autofocus onInput=${(event) => setReplicas(event.target.value)} /></label>
    <${GitNotice} stack=${service.stack} />
    <${ActionButtons} label="Scale" cli=${command('service', 'scale', `${service.name}=${replicas}`)} ready=${/^\d+$/.test(replicas)} close=${close}
      action=${(query) => post(path`/services/${service.id}/scale` + query, { replicas: Number(replicas) })} />
  </form>`;
}

const UpdateImageButton = ({ service }) => html`<${DialogButton} label="Update image" title=${`Update the image of ${service.name}`}>
  ${(close) => html`<${UpdateImageForm} service=${service} close=${close} />`}
<//>`;

function UpdateImageForm({ service, close }) {
  const [name, setName] = useState(stripDigest(service.image));
  return html`<form>
    <label>Image <input value=${name} size="40" autofocus onInput=${(event) => setName(event.target.value.trim())} /></label>
    <${GitNotice} stack=${service.stack} />
    <${ActionButtons} label="Update" cli=${command('service', 'update', '--image', name, service.name)} forceFlag="--accept-risk" ready=${name !== ''} close=${close}
      action=${(query) => patch(path`/services/${service.id}` + query, { flags: { image: [name] } })} />
  </form>`;
}

const RestartButton = ({ service }) => html`<${DialogButton} label="Restart" title=${`Restart ${service.name}`}>
  ${(close) => html`
    <p>${service.mode.endsWith('-job') ? 'The job will run again.' : "All tasks will be replaced in a rolling update that follows the service's update policy."}</p>
    <${ActionButtons} label="Restart" cli=${command('service', 'update', '--force', service.name)} forceFlag="--accept-risk" close=${close}
      action=${(query) => patch(path`/services/${service.id}` + query, { flags: { force: ['true'] } })} />
  `}
<//>`;

const PromoteButton = ({ service }) => html`<${DialogButton} label="Promote" title=${`Promote the update of ${service.name}`}>
  ${(close) => html`
    <p>All tasks will run the new release, unless its error rate is clearly too high.</p>
    <${ActionButtons} label="Promote" cli=${command('service', 'promote', service.name)} close=${close}
      action=${() => post(path`/services/${service.id}/promote`)} />
  `}
<//>`;

const RollbackButton = ({ service }) => html`<${DialogButton} label="Roll back" title=${`Roll back ${service.name}`}>
  ${(close) => html`
    <p>The service will be reverted to its previous configuration.</p>
    <${GitNotice} stack=${service.stack} />
    <${ActionButtons} label="Roll back" cli=${command('service', 'rollback', service.name)} close=${close}
      action=${(query) => post(path`/services/${service.id}/rollback` + query)} />
  `}
<//>`;
