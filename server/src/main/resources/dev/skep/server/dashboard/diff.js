import { html } from './preact.js';

const SIGNS = { created: '+', updated: '~', removed: '−', kept: '=' };

/** Displays a change report as a list of objects and their changed fields. */
export function Diff({ changes }) {
  const changed = changes.changes.filter((change) => change.action !== 'unchanged');
  return html`
    <${Warnings} warnings=${changes.warnings} />
    ${changed.length === 0 && html`<p class="muted">No changes.</p>`}
    <ul class="diff" aria-label="Changes">
      ${changed.map(
        ({ action, kind, name, replacesTasks, fields, removals = [] }) => html`<li class=${action}>
          <h3><span class="sign">${SIGNS[action]}</span> ${kind} ${name} <small>${action}${action === 'updated' && (replacesTasks ? ' (replaces tasks)' : ' in place')}</small></h3>
          ${removals.map((removal) => html`<p class="warning">Removes ${removal}</p>`)}
          ${action === 'updated' && fields.length > 0 &&
          html`<table>
            <thead class="sr-only"><tr><th>Field</th><th>Before</th><th>After</th></tr></thead>
            <tbody>
              ${fields.map((field) => html`<tr><th scope="row">${field.path}</th><td>${field.before && html`<del>${field.before}</del>`}</td><td>${field.after && html`<ins>${field.after}</ins>`}</td></tr>`)}
            </tbody>
          </table>`}
        </li>`,
      )}
    </ul>
    <${TaskChanges} tasks=${changes.tasks} />
  `;
}

export const Warnings = ({ warnings }) =>
  warnings.map((warning) => html`<p class="warning">${warning.line > 0 && `Line ${warning.line}: `}${warning.message}</p>`);

/** Displays the tasks that a dry run predicts to start, stop or move. */
export const TaskChanges = ({ tasks }) => html`
  ${tasks.changes.length > 0 &&
  html`<table class="list" aria-label="Affected tasks">
    <thead><tr><th>Task</th><th>Action</th><th>Node</th></tr></thead>
    <tbody>
      ${tasks.changes.map(
        ({ action, service, slot, from, to, reason }) => html`<tr>
          <th scope="row">${service}.${slot}</th><td>${action}</td>
          <td class="reason">${action === 'move' ? `${from} → ${to}` : [from || to, reason].filter(Boolean).join(': ')}</td>
        </tr>`,
      )}
    </tbody>
  </table>`}
  ${tasks.omitted > 0 && html`<p class="muted">And ${tasks.omitted} more.</p>`}
  ${!tasks.complete && html`<p class="muted">The prediction is incomplete. More tasks can be affected.</p>`}
`;
