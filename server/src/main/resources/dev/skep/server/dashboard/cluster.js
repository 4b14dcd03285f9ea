import { Component, html, useState } from './preact.js';
import { activeTasks, displayState, isStopping, roleOf, statusClass, tasksOf, totalReservations } from './model.js';
import { Labels, memo } from './components.js';
import { Meters, useUsage } from './usage.js';
import { compareText, pluralize, shortName } from './format.js';
import { ClusterStatus } from './status.js';

/** Maximum number of tasks that a node lists by name. Above this limit, tasks are drawn as small squares. */
const MAX_NAMED_TASKS = 14;

/** The first page, which shows the health of the cluster and then its nodes. */
export const ClusterView = ({ cluster }) => html`<${ClusterStatus} cluster=${cluster} /><${NodeCards} cluster=${cluster} />`;

/** One card per node that lists the node's tasks. */
function NodeCards({ cluster }) {
  const [showTerminated, setShowTerminated] = useState(false);
  const usage = useUsage();
  const nodes = [...cluster.nodes.values()].sort((a, b) => compareText(a.hostname, b.hostname));
  const down = nodes.filter((node) => node.state === 'down').length;
  const unscheduled = tasksOf(cluster.tasksByNode, '', showTerminated);
  const dense = cluster.tasks.size > MAX_NAMED_TASKS * nodes.length;
  return html`<div class="node-cards">
    <div class="title">
      <h2>${pluralize(nodes.length, 'node')}${down > 0 && html`<span class="error">, ${down} down</span>`}</h2>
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
  </div>`;
}

const UnscheduledTasks = ({ tasks, cluster }) => {
  const reasons = Map.groupBy(tasks, (task) => task.waitingOn || 'Waiting to be scheduled');
  return html`<section class="unscheduled" aria-label="Unscheduled tasks">
    ${[...reasons].map(([reason, waiting]) => html`<div><p>${reason}</p><${TaskList} tasks=${waiting} cluster=${cluster} /></div>`)}
  </section>`;
};

const NodeCard = memo(({ cluster, node, showTerminated, usage }) => {
  // A global service keeps its task on a node that is down, where it may have stopped.
  const withKnownState = (task) => (node.state === 'down' && task.state === 'running' && task.desired === 'running' ? { ...task, state: 'unknown' } : task);
  const tasks = tasksOf(cluster.tasksByNode, node.id, showTerminated).map(withKnownState);
  return html`<section class=${`node ${node.state} ${node.availability}`} aria-label=${node.hostname}>
    <header>
      <h3><a href=${`#/node/${node.id}`}>${node.hostname}</a></h3>
      ${node.state !== 'ready' && html`<span class="chip error">${node.state}</span>`}
      ${node.availability !== 'active' && html`<span class="chip">${node.availability}</span>`}
      ${node.spec.dedicated && html`<span class="chip">dedicated: ${node.spec.dedicated}</span>`}
      ${node.role === 'manager' && html`<span class="role">${roleOf(node)}</span>`}
    </header>
    ${node.state !== 'down' && html`<${Meters} node=${node} usage=${usage} reserved=${totalReservations(cluster, activeTasks(cluster.tasksByNode, node.id))} />`}
    ${node.conditions.map(({ message }) => html`<p class="condition" title=${message}>${message}</p>`)}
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
    const description = `${task.name}, ${isStopping(task) ? 'stopping' : displayState(task)}${task.waitingOn && `: ${task.waitingOn}`}`;
    return html`<li>
      <a class=${statusClass(task)} style=${{ '--hue': hue }} href=${`#/task/${task.id}`} title=${description} aria-label=${description} data-service=${task.serviceId}>
        ${showName && html`<span>${shortName(task.name, task.stack)}</span> <small>${task.stack}</small>`}
      </a>
    </li>`;
  }
}
