// The dialogs that change a node.

import { patch, path } from './api.js';
import { ActionButtons, command, DialogButton } from './actions.js';
import { useRequest } from './components.js';
import { TaskChanges, Warnings } from './diff.js';
import { html, useEffect, useState } from './preact.js';

const AVAILABILITIES = [
  ['active', 'Activate', 'New tasks can be scheduled on this node again. Existing tasks are not rebalanced.'],
  ['pause', 'Pause', 'Existing tasks keep running, but no new tasks are scheduled on this node.'],
  ['drain', 'Drain', 'Existing tasks are rescheduled on other nodes, and no new tasks are scheduled on this node. Tasks with pinned volumes stop and wait.'],
];

/** How long the user must stop typing before a label change is previewed. A preview runs the scheduler. */
const PREVIEW_DELAY_MS = 400;

/** Returns the argument that identifies a node in a CLI command: its hostname if that is unique, otherwise its ID. */
export const nodeRef = (node, cluster) =>
  [...cluster.nodes.values()].some((each) => each.hostname === node.hostname && each.id !== node.id) ? node.id : node.hostname;

/** Returns whether a drain is unfinished, so that repeating it can override a disruption budget. */
const isDraining = (node) => ['Draining', 'DrainBlocked', 'Stalled'].includes(node.health.reason) && node.availability === 'drain';

export function NodeActions({ cluster, node }) {
  const ref = nodeRef(node, cluster);
  return html`<p class="buttons">
    <${DialogButton} label="Edit labels" title=${`Edit the labels of ${node.hostname}`}>
      ${(close) => html`<${LabelsForm} node=${node} cliRef=${ref} close=${close} />`}
    <//>
    ${AVAILABILITIES.filter(([availability]) => availability !== node.availability || isDraining(node)).map(
      ([availability, label, description]) => html`<${DialogButton} key=${availability} label=${label} title=${`${label} ${node.hostname}`}>
        ${(close) => html`
          <p>${description}</p>
          <${AvailabilityForm} node=${node} cliRef=${ref} availability=${availability} label=${label} close=${close} />
        `}
      <//>`,
    )}
  </p>`;
}

function AvailabilityForm({ node, cliRef, availability, label, close }) {
  const [ignoreBudget, setIgnoreBudget] = useState(false);
  const override = (query) => (ignoreBudget ? `${query}${query ? '&' : '?'}ignoreBudget=true` : query);
  const cli = command('node', 'update', '--availability', availability, ...(ignoreBudget ? ['--ignore-budget'] : []), cliRef);
  return html`
    <${Preview} key=${cli} node=${node} change=${{ availability }} query=${override('?dryRun=true')} />
    ${availability === 'drain' && html`<p><label>
      <input type="checkbox" checked=${ignoreBudget} onChange=${(event) => setIgnoreBudget(event.target.checked)} /> Ignore disruption budgets, even if an application loses its quorum
    </label></p>`}
    <${ActionButtons} label=${label} cli=${cli} close=${close} action=${(query) => patch(path`/nodes/${node.id}` + override(query), { availability })} />
  `;
}

/** Shows the warnings and the task changes that a dry run of `change` predicts. */
function Preview({ node, change, query = '?dryRun=true' }) {
  const { value } = useRequest(() => patch(path`/nodes/${node.id}` + query, change), node.id);
  return value && html`<${Warnings} warnings=${value.warnings} /><${TaskChanges} tasks=${value.tasks} />`;
}

/** Renders its children after a delay. Give it a key to restart the delay. */
function Delayed({ children }) {
  const [elapsed, setElapsed] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setElapsed(true), PREVIEW_DELAY_MS);
    return () => clearTimeout(timer);
  }, []);
  return elapsed && children;
}

/**
 * Compares the rows of the label editor with the original labels. Returns the `change` to send, the equivalent
 * CLI `flags`, and a `problem` if the rows are invalid. Blank rows are ignored.
 */
export function diffLabels(original, rows) {
  const entries = rows.map(({ key, value }) => [key.trim(), value]).filter(([key, value]) => key || value);
  const keys = entries.map(([key]) => key);
  const added = entries.filter(([key, value]) => original[key] !== value);
  const labelsRemove = Object.keys(original).filter((key) => !keys.includes(key));
  const duplicate = keys.find((key, i) => keys.indexOf(key) !== i);
  const invalid = keys.some((key) => key === '' || key.includes('='));
  return {
    change: { labelsAdd: Object.fromEntries(added), labelsRemove },
    flags: [...added.flatMap(([key, value]) => ['--label-add', `${key}=${value}`]), ...labelsRemove.flatMap((key) => ['--label-rm', key])],
    problem: invalid ? 'Each label needs a key, and a key cannot contain "=".' : duplicate && `The key ${duplicate} is used more than once.`,
  };
}

const BLANK_ROW = { key: '', value: '' };

/** Only the user's own edits are sent, so labels that others change while the dialog is open are preserved. */
function LabelsForm({ node, cliRef, close }) {
  const [original] = useState(node.labels);
  const [rows, setRows] = useState([...Object.entries(original).map(([key, value]) => ({ key, value })), BLANK_ROW]);
  const { change, flags, problem } = diffLabels(original, rows);
  const ready = flags.length > 0 && !problem;
  const cli = command('node', 'update', ...flags, cliRef);
  const field = (i, name, label) => html`<input aria-label=${`${label} ${i + 1}`} placeholder=${label} value=${rows[i][name]} spellcheck="false"
    onInput=${(event) => setRows((current) => current.with(i, { ...current[i], [name]: event.target.value }))} />`;
  return html`<form class="label-editor">
    <p>Placement constraints match these labels. Tasks whose constraints no longer match are moved to other nodes.</p>
    <ul>
      ${rows.map((row, i) => html`<li>
        ${field(i, 'key', 'Key')} = ${field(i, 'value', 'Value')}
        <button type="button" class="borderless" aria-label=${`Remove label ${row.key}`} onClick=${() => setRows(rows.toSpliced(i, 1))}>✕</button>
      </li>`)}
    </ul>
    <button type="button" onClick=${() => setRows([...rows, BLANK_ROW])}>Add label</button>
    ${problem && html`<p class="warning" role="alert">${problem}</p>`}
    ${ready && html`<${Delayed} key=${cli}><${Preview} node=${node} change=${change} /><//>`}
    <${ActionButtons} label="Save" cli=${cli} ready=${ready} close=${close} action=${(query) => patch(path`/nodes/${node.id}` + query, change)} />
  </form>`;
}
