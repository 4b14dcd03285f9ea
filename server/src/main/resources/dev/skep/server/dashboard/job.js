import { get, path, post } from './api.js';
import { ActionButtons, command, DialogButton } from './actions.js';
import { Age, Link, Properties, usePolling } from './components.js';
import { html } from './preact.js';

/** Shows the schedule and the recent runs of a triggered job. */
export function JobRuns({ service }) {
  const { value: job } = usePolling(() => get(path`/jobs/${service.id}`), service.version);
  if (!job) return null;
  const next = job.nextRunAt && new Date(job.nextRunAt).toLocaleString(undefined, { timeZoneName: 'short' });
  return html`<section>
    <h2>Runs</h2>
    <${Properties} entries=${[
      ['Schedule', job.schedule ? html`<code>${job.schedule}</code> (${job.timezone})` : 'manual'],
      ['Next run', job.suspended ? 'suspended' : next],
    ]} />
    ${job.runs.length === 0 ? html`<p class="muted">The job has not run yet.</p>` : html`<table class="list">
      <thead><tr><th>Run</th><th>Trigger</th><th>Started</th><th>State</th><th>Message</th></tr></thead>
      <tbody>${job.runs.map((run) => html`<${Run} key=${run.number} run=${run} />`)}</tbody>
    </table>`}
  </section>`;
}

const Run = ({ run }) => html`<tr>
  <th scope="row">${run.tasks.length > 0 ? html`<${Link} kind="task" id=${run.tasks.at(-1)} label=${run.number} />` : run.number}</th>
  <td>${run.dueAt ? 'schedule' : 'manual'}</td>
  <td>${run.startedAt && html`<${Age} time=${run.startedAt} /> ago`}</td>
  <td>${run.state}</td>
  <td class="reason">${run.message}</td>
</tr>`;

export const RunButton = ({ service }) => html`<${DialogButton} label="Run now" title=${`Run ${service.name}`}>
  ${(close) => html`
    <p>The job will run once. Its schedule does not change.</p>
    <${ActionButtons} label="Run" cli=${command('job', 'run', service.name)} close=${close} action=${() => post(path`/jobs/${service.id}/run`)} />
  `}
<//>`;
