import { html } from './preact.js';
import { activeTasks, totalReservations } from './model.js';
import { Timeline } from './events.js';
import { Age, Health, HealthNotice, Labels, NotFound, Properties } from './components.js';
import { NodeHistory } from './history.js';
import { isAdmin } from './identity.js';
import { NodeActions } from './node-actions.js';
import { TaskTable } from './task-table.js';
import { DiskUsage, Meters, useUsage } from './usage.js';
import { formatBytes } from './format.js';

export function NodeView({ feed, cluster, name }) {
  const usage = useUsage();
  const node = cluster.nodes.get(name) ?? [...cluster.nodes.values()].find((each) => each.hostname === name);
  if (!node) return html`<${NotFound} resource=${`Node ${name}`} />`;
  return html`<${NodeDetails} feed=${feed} cluster=${cluster} node=${node} usage=${usage.get(node.id)} />`;
}

function NodeDetails({ feed, cluster, node, usage }) {
  const { host, manager } = node;
  const tasks = activeTasks(cluster.tasksByNode, node.id);
  const reserved = totalReservations(cluster, tasks);
  return html`
    <div class="title">
      <h1>${node.hostname}</h1>
      <${Health} health=${node.health} />
      ${isAdmin(feed.identity) && html`<${NodeActions} cluster=${cluster} node=${node} />`}
    </div>
    <${HealthNotice} health=${node.health} />
    ${[node.message, ...node.conditions.map((condition) => condition.message), manager?.alarm]
      .filter((message) => message && !node.health.message.includes(message))
      .map((message) => html`<p class="warning">${message}</p>`)}
    ${node.state !== 'down' && html`<${Meters} node=${node} usage=${usage} reserved=${reserved} />`}
    <${Properties} entries=${[
      ['State', node.state],
      ['Availability', node.availability],
      ['Dedicated to', node.spec.dedicated],
      ['Role', manager ? `${manager.leader ? 'leader' : `manager, ${manager.reachability}`}` : 'worker'],
      ['Address', node.address],
      ['Network', node.state === 'ready' && (node.conditions.map((condition) => condition.type).join(', ') || 'no problems')],
      ['Labels', Object.keys(node.labels).length > 0 && html`<${Labels} labels=${node.labels} />`],
      ['Host', `${host.nanoCpus / 1e9} CPUs, ${formatBytes(host.memoryBytes)}, ${host.os}/${host.architecture}`],
      ['Reserved', (reserved.nanoCpus > 0 || reserved.memoryBytes > 0) && `${reserved.nanoCpus / 1e9} CPUs, ${formatBytes(reserved.memoryBytes)}`],
      ['Generic resources', Object.entries(host.genericResources).map(([kind, amount]) => `${kind}=${amount}`).join(', ')],
      ['Engine version', host.engineVersion],
      ['skep version', host.skepVersion],
      ['Joined', html`<${Age} time=${node.createdAt} /> ago`],
      ['ID', html`<code>${node.id}</code>`],
    ]} />
    <${NodeHistory} feed=${feed} node=${node} />
    <${TaskTable} cluster=${cluster} tasks=${tasks} />
    ${node.state !== 'down' && html`<${DiskUsage} key=${node.id} node=${node} />`}
    <${Timeline} feed=${feed} kind="node" objectRef=${node.id} />
  `;
}
