import { html } from './preact.js';
import { Age, Image, Link, statusMessage, Swatch, TaskState } from './components.js';
import { shortName, stripDigest } from './format.js';
import { displayState } from './model.js';
import { Table } from './table.js';

const columns = (cluster) => [
  {
    title: 'Task',
    text: (task) => task.name,
    sortKey: (task) => shortName(task.name, task.stack),
    render: (task) => html`<${Swatch} hue=${cluster.hues.get(task.serviceId)} /><${Link} kind="task" id=${task.id} name=${shortName(task.name, task.stack)} />`,
  },
  { title: 'Stack', optional: true, text: (task) => task.stack, render: (task) => task.stack && html`<${Link} kind="stack" name=${task.stack} />` },
  {
    title: 'State',
    text: (task) => `${displayState(task)} ${statusMessage(task)}`,
    render: (task) => html`<${TaskState} task=${task} /><p class="detail">${statusMessage(task)}</p>`,
  },
  { title: 'Since', optional: true, sortKey: (task) => -Date.parse(task.since), render: (task) => html`<${Age} time=${task.since} /> ago` },
  { title: 'Image', optional: true, text: (task) => stripDigest(task.image), render: (task) => html`<${Image} name=${task.image} />` },
];

/** A table of tasks with their stack, state, and image. */
export const TaskTable = ({ cluster, tasks }) =>
  html`<${Table} heading=${html`<h2>Tasks</h2>`} noun="tasks" columns=${columns(cluster)} rows=${tasks} />`;
