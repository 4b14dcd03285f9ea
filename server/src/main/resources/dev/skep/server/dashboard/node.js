import { patch, path } from './api.js';
import { ActionButtons, command, DialogButton } from './actions.js';
import { html } from './preact.js';
import { tasksOf, totalReservations } from './model.js';
import { Timeline } from './events.js';
import { Age, Labels, NotFound, Properties, useRequest } from './components.js';
import { TaskChanges, Warnings } from './diff.js';
import { TaskTable } from './task-table.js';
import { Meters, useUsage } from './usage.js';
import { formatBytes } from './format.js';

const AVAILABILITIES = [
  ['active', 'Activate', 'New tasks can be scheduled on this node again. Existing tasks are not rebalanced.'],
  ['pause', 'Pause', 'Existing tasks keep running, but no new tasks are scheduled on this node.'],
  ['drain', 'Drain', 'Existing tasks are rescheduled on other nodes, and no new tasks are scheduled on this node. Tasks with pinned volumes stop and wait.'],
];

/** Returns the argument that identifies a node in a CLI command: its hostname if that is unique, otherwise its ID. */
export const nodeRef = (node, cluster) =>
  [...cluster.nodes.values()].some((each) => each.hostname === node.hostname && each.id !== node.id) ? node.id : node.hostname;

export function NodeView({ feed, cluster, name }) {
  const usage = useUsage();
  const node = cluster.nodes.get(name) ?? [...cluster.nodes.values()].find((each) => each.hostname === name);
  if (!node) return html`<${NotFound} resource=${`Node ${name}`} />`;
  return html`<${NodeDetails} feed=${feed} cluster=${cluster} node=${node} usage=${usage.get(node.id)} />`;
}

function AvailabilityPreview({ node, availability }) {
  const { value } = useRequest(() => patch(path`/nodes/${node.id}?dryRun=true`, { availability }), availability);
  return value && html`<${Warnings} warnings=${value.warnings} /><${TaskChanges} tasks=${value.tasks} />`;
}

function NodeDetails({ feed, cluster, node, usage }) {
  const { host, manager } = node;
  const ref = nodeRef(node, cluster);
  const tasks = tasksOf(cluster.tasksByNode, node.id, false);
  const reserved = totalReservations(cluster, tasks);
  return html`
    <div class="title">
      <h1>${node.hostname} <span class=${`state ${node.state === 'ready' ? 'ok' : 'error'}`}>${node.state}</span></h1>
      <p class="buttons">
        ${AVAILABILITIES.filter(([availability]) => availability !== node.availability).map(
          ([availability, label, description]) => html`<${DialogButton} key=${availability} label=${label} title=${`${label} ${node.hostname}`}>
            ${(close) => html`
              <p>${description}</p>
              <${AvailabilityPreview} node=${node} availability=${availability} />
              <${ActionButtons} label=${label} cli=${command('node', 'update', '--availability', availability, ref)} close=${close}
                action=${(query) => patch(path`/nodes/${node.id}` + query, { availability })} />
            `}
          <//>`,
        )}
      </p>
    </div>
    ${node.message && html`<p class="warning">${node.message}</p>`}
    ${node.conditions.map((condition) => html`<p class="warning">${condition.message}</p>`)}
    ${manager?.alarm && html`<p class="warning">${manager.alarm}</p>`}
    <${Meters} node=${node} usage=${usage} reserved=${reserved} />
    <${Properties} entries=${[
      ['Availability', node.availability],
      ['Role', manager ? `${manager.leader ? 'leader' : `manager, ${manager.reachability}`}` : 'worker'],
      ['Address', node.address],
      ['Labels', Object.keys(node.labels).length > 0 && html`<${Labels} labels=${node.labels} />`],
      ['Host', `${host.nanoCpus / 1e9} CPUs, ${formatBytes(host.memoryBytes)}, ${host.os}/${host.architecture}`],
      ['Reserved', (reserved.nanoCpus > 0 || reserved.memoryBytes > 0) && `${reserved.nanoCpus / 1e9} CPUs, ${formatBytes(reserved.memoryBytes)}`],
      ['Generic resources', Object.entries(host.genericResources).map(([kind, amount]) => `${kind}=${amount}`).join(', ')],
      ['Engine version', host.engineVersion],
      ['skep version', host.skepVersion],
      ['Joined', html`<${Age} time=${node.createdAt} /> ago`],
      ['ID', html`<code>${node.id}</code>`],
    ]} />
    <${TaskTable} cluster=${cluster} tasks=${tasks} />
    <${Timeline} feed=${feed} kind="node" objectRef=${node.id} />
  `;
}
