import { html } from './preact.js';
import { Age, Image, memo, statusMessage, TaskState } from './components.js';
import { shortName } from './format.js';

/** A table of tasks with their state, image, and status message. */
export const TaskTable = ({ cluster, tasks }) => html`
  <table class="list" aria-label="Tasks">
    <thead><tr><th>Task</th><th>State</th><th class="wide-only">Image</th><th>Message</th></tr></thead>
    <tbody>${tasks.map((task) => html`<${Row} key=${task.id} task=${task} hue=${cluster.hues.get(task.serviceId)} />`)}</tbody>
  </table>
  ${tasks.length === 0 && html`<p class="muted">No tasks.</p>`}
`;

const Row = memo(({ task, hue }) => html`<tr>
  <th scope="row"><i class="swatch" style=${{ '--hue': hue }}></i><a href=${`#/task/${task.id}`}>${shortName(task.name)}</a></th>
  <td><${TaskState} task=${task} /> <${Age} time=${task.since} /></td>
  <td class="wide-only"><${Image} name=${task.image} /></td>
  <td class="reason">${statusMessage(task)}</td>
</tr>`);
