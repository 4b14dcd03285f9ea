import { Component, html, useState } from './preact.js';
import { isStopping, statusClass, tasksOf, totalReservations } from './model.js';
import { Labels, memo } from './components.js';
import { Meters, useUsage } from './usage.js';
import { pluralize, shortName } from './format.js';

/** Maximum number of tasks that a node lists by name. Above this limit, tasks are drawn as small squares. */
const MAX_NAMED_TASKS = 14;

/** The cluster overview, with one card per node that lists the node's tasks. */
export function ClusterView({ cluster }) {
  const [showTerminated, setShowTerminated] = useState(false);
  const usage = useUsage();
  const nodes = [...cluster.nodes.values()].sort((a, b) => a.hostname.localeCompare(b.hostname, undefined, { numeric: true }));
  const down = nodes.filter((node) => node.state === 'down').length;
  const unscheduled = tasksOf(cluster.tasksByNode, '', showTerminated);
  const dense = cluster.tasks.size > MAX_NAMED_TASKS * nodes.length;
  return html`
    <div class="title">
      <h1>${pluralize(nodes.length, 'node')}${down > 0 && html`<span class="error">, ${down} down</span>`}</h1>
      <label><input type="checkbox" checked=${showTerminated} onChange=${(event) => setShowTerminated(event.target.checked)} /> Show terminated tasks</label>
    </div>
    ${unscheduled.length > 0 && html`<${UnscheduledTasks} tasks=${unscheduled} cluster=${cluster} />`}
    <div class=${`cluster ${dense ? 'dense' : ''}`}>
      ${nodes.map(
        (node) => html`<${NodeCard}
          key=${node.id}
          cluster=${cluster}
          node=${node}
          changeCount=${cluster.changeCounts.get(node.id)}
          showTerminated=${showTerminated}
          usage=${usage.get(node.id)}
        />`,
      )}
    </div>
  `;
}

const UnscheduledTasks = ({ tasks, cluster }) => {
  const reasons = Map.groupBy(tasks, (task) => task.waitingOn || 'Waiting to be scheduled');
  return html`<section class="unscheduled" aria-label="Unscheduled tasks">
    ${[...reasons].map(([reason, waiting]) => html`<div><p>${reason}</p><${TaskList} tasks=${waiting} cluster=${cluster} /></div>`)}
  </section>`;
};

const NodeCard = memo(({ cluster, node, showTerminated, usage }) => {
  const tasks = tasksOf(cluster.tasksByNode, node.id, showTerminated);
  const role = node.manager?.leader ? 'leader' : node.role === 'manager' ? 'manager' : '';
  return html`<section class=${`node ${node.state} ${node.availability}`} aria-label=${node.hostname}>
    <header>
      <h2><a href=${`#/node/${node.id}`}>${node.hostname}</a></h2>
      ${node.state !== 'ready' && html`<span class="chip error">${node.state}</span>`}
      ${node.conditions.length > 0 && html`<span class="chip error" title=${node.conditions.map((each) => each.message).join('\n')}>network</span>`}
      ${node.availability !== 'active' && html`<span class="chip">${node.availability}</span>`}
      ${role && html`<span class="role">${role}</span>`}
    </header>
    ${node.state !== 'down' && html`<${Meters} node=${node} usage=${usage} reserved=${totalReservations(cluster, tasksOf(cluster.tasksByNode, node.id, false))} />`}
    <${Labels} labels=${node.labels} />
    <${TaskList} tasks=${tasks} cluster=${cluster} />
    ${node.state === 'down' && node.message && html`<p class="muted">${node.message}</p>`}
  </section>`;
});

function TaskList({ tasks, cluster }) {
  const showName = tasks.length <= MAX_NAMED_TASKS;
  return html`<ul class=${showName ? 'tasks' : 'tasks squares'}>
    ${tasks.map((task) => html`<${TaskTile} key=${task.id} task=${task} hue=${cluster.hues.get(task.serviceId)} showName=${showName} />`)}
  </ul>`;
}

/** The most recently mounted element for each slot, keyed by task name. */
const tileBySlot = new Map();

/** A task in the cluster overview. A replacement task is animated from the position of the task that it replaces. */
class TaskTile extends Component {
  shouldComponentUpdate({ task, hue, showName }) {
    return task !== this.props.task || hue !== this.props.hue || showName !== this.props.showName;
  }

  componentDidMount() {
    const slot = this.props.task.name;
    const previous = tileBySlot.get(slot);
    tileBySlot.set(slot, this.base);
    if (previous?.isConnected && !matchMedia('(prefers-reduced-motion: reduce)').matches) {
      const from = previous.getBoundingClientRect();
      const to = this.base.getBoundingClientRect();
      const start = { transform: `translate(${from.x - to.x}px, ${from.y - to.y}px)`, zIndex: 1 };
      this.base.animate([start, { transform: 'none', zIndex: 1 }], { duration: 600, easing: 'ease-in-out' });
    }
  }

  componentWillUnmount() {
    const slot = this.props.task.name;
    if (tileBySlot.get(slot) === this.base) tileBySlot.delete(slot);
  }

  render({ task, hue, showName }) {
    const description = `${task.name}, ${isStopping(task) ? 'stopping' : task.state}${task.waitingOn && `: ${task.waitingOn}`}`;
    return html`<li>
      <a class=${statusClass(task)} style=${{ '--hue': hue }} href=${`#/task/${task.id}`} title=${description} aria-label=${description} data-service=${task.serviceId}>
        ${showName && shortName(task.name, task.stack)}
      </a>
    </li>`;
  }
}
