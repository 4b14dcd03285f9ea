import { get, patch, path, post } from './api.js';
import { ActionButtons, command, DialogButton } from './actions.js';
import { Timeline } from './events.js';
import { Logs } from './logs.js';
import { countTasks } from './model.js';
import { Age, Image, Labels, NotFound, Outline, Ports, Properties, useRequest } from './components.js';
import { html, useState } from './preact.js';
import { Rollout } from './rollout.js';
import { stripDigest } from './format.js';

export function ServiceView({ feed, cluster, name }) {
  const service = [...cluster.services.values()].find((each) => each.name === name);
  if (!service) return html`<${NotFound} resource=${`Service ${name}`} />`;
  const { running, desired } = countTasks(cluster, service);
  const tasks = [...(cluster.tasksByService.get(service.id)?.values() ?? [])];
  return html`
    <div class="title">
      <h1>${service.name} <span class=${`state ${running < desired ? 'pending' : 'ok'}`}>${running}/${desired} running</span></h1>
      <p class="buttons">
        ${service.mode === 'replicated' && html`<${ScaleButton} service=${service} />`}
        <${UpdateImageButton} service=${service} />
        <${RollbackButton} service=${service} />
      </p>
    </div>
    ${service.waitingOn && html`<p class="warning">${service.waitingOn}</p>`}
    <${Properties} entries=${[
      ['Stack', service.stack && html`<a href=${`#/stack/${encodeURIComponent(service.stack)}`}>${service.stack}</a>`],
      ['Mode', service.mode],
      ['Image', html`<${Image} name=${service.image} />`],
      ['Ports', service.ports.length > 0 && html`<${Ports} ports=${service.ports} />`],
      ['Revision', html`${service.revision} (updated <${Age} time=${service.updatedAt} /> ago)`],
    ]} />
    <${Labels} labels=${service.labels} />
    <${Rollout} service=${service} tasks=${tasks} />
    <${Logs} kind="service" objectId=${service.id} stack=${service.stack} />
    <${Timeline} feed=${feed} kind="service" objectRef=${service.name} />
    <${Spec} service=${service} />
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
    <${ActionButtons} label="Scale" cli=${command('service', 'scale', `${service.name}=${replicas}`)} ready=${/^\d+$/.test(replicas)} close=${close}
      action=${() => post(path`/services/${service.id}/scale`, { replicas: Number(replicas) })} />
  </form>`;
}

const UpdateImageButton = ({ service }) => html`<${DialogButton} label="Update image" title=${`Update the image of ${service.name}`}>
  ${(close) => html`<${UpdateImageForm} service=${service} close=${close} />`}
<//>`;

function UpdateImageForm({ service, close }) {
  const [name, setName] = useState(stripDigest(service.image));
  return html`<form>
    <label>Image <input value=${name} size="40" autofocus onInput=${(event) => setName(event.target.value.trim())} /></label>
    <${ActionButtons} label="Update" cli=${command('service', 'update', '--image', name, service.name)} ready=${name !== ''} close=${close}
      action=${(query) => patch(path`/services/${service.id}` + query, { flags: { image: [name] } })} />
  </form>`;
}

const RollbackButton = ({ service }) => html`<${DialogButton} label="Roll back" title=${`Roll back ${service.name}`}>
  ${(close) => html`
    <p>The service will be reverted to its previous configuration.</p>
    <${ActionButtons} label="Roll back" cli=${command('service', 'rollback', service.name)} close=${close}
      action=${(query) => post(path`/services/${service.id}/rollback` + query)} />
  `}
<//>`;

/** The full service spec, which is fetched when the section is expanded. */
function Spec({ service }) {
  const [open, setOpen] = useState(false);
  return html`<details class="spec" onToggle=${(event) => setOpen(event.target.open)}>
    <summary>Service spec</summary>
    ${open && html`<${SpecDetails} key=${service.revision} service=${service} />`}
  </details>`;
}

function SpecDetails({ service }) {
  const { value } = useRequest(() => get(path`/services/${service.id}`), service.revision);
  return value && html`<${Outline} value=${value.swarm.Spec} />`;
}
