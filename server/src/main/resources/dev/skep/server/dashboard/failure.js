import { get, path } from './api.js';
import { Age, Link, useRequest } from './components.js';
import { shortName, stripAnsi } from './format.js';
import { html } from './preact.js';

/**
 * Shows why a task failed: its error, the output of its health check, and its last log lines. If the task can change,
 * use its ID as the key, so that the previous task's output is not shown while the new output loads.
 */
export function Failure({ title, task, expanded = true }) {
  // The manager responds with a note instead of the details if, for example, the node does not respond in time.
  const { value, error } = useRequest(() => get(path`/tasks/${task.id}/failure`), `${task.id} ${task.since}`, (failure) => Boolean(failure.note));
  const note = error?.message ?? value?.note;
  return html`<details class=${`failure panel ${expanded ? 'current' : ''}`} open=${expanded}>
    <summary>${title} <span class="muted"><${Age} time=${task.since} /> ago</span></summary>
    <p>
      <${Link} kind="task" id=${task.id} name=${shortName(task.name, task.stack)} />
      ${task.node && html` on <${Link} kind="node" id=${task.nodeId} name=${task.node} />`}: <span class="error">${task.error || task.message}</span>
    </p>
    <${Output} title="Health check output" text=${value?.healthOutput} />
    <${Output} title="Last log lines" text=${value?.logLines.join('\n')} />
    ${note && html`<p class="muted">${note}</p>`}
  </details>`;
}

/** Shows the first failure with each error, except for the task `last`, whose failure is already on the page. */
export function EarlierFailures({ service, last }) {
  const { value = [] } = useRequest(() => get(path`/services/${service.id}/failures`), `${service.id} ${last}`);
  return value.filter(({ task }) => task !== last).reverse().map(({ task, name, node, at, cause }) => html`<details key=${task} class="failure panel">
    <summary>Earlier failure <span class="muted"><${Age} time=${at} /> ago</span></summary>
    <p><${Link} kind="task" id=${task} name=${shortName(name, service.stack)} /> on ${node}: <span class="error">${cause.error}</span></p>
    <${Output} title="Health check output" text=${cause.healthOutput} />
    <${Output} title="Last log lines" text=${cause.logLines.join('\n')} />
    ${cause.note && html`<p class="muted">${cause.note}</p>`}
  </details>`);
}

const Output = ({ title, text }) => text && html`<figure><figcaption>${title}</figcaption><pre>${stripAnsi(text)}</pre></figure>`;
