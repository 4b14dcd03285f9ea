// The list of scheduled backups and the page of one backup.

import { ErrorMessage } from './actions.js';
import { Age, Health, HealthNotice, Link, Loading, NotFound, Properties, useObjects } from './components.js';
import { Timeline } from './events.js';
import { HEALTH, ListPage } from './lists.js';
import { html } from './preact.js';
import { Section } from './table.js';

/** The CSS class of each outcome. All other states are in progress. */
const OUTCOME_CLASSES = { succeeded: 'ok', saved: 'ok', failed: 'error', 'timed-out': 'error' };

const ago = (time) => time && html`<${Age} time=${time} /> ago`;

export const RunStatus = ({ state, message }) => html`<span class=${`state ${OUTCOME_CLASSES[state] ?? 'pending'}`}>${state}</span><p class="detail reason">${message}</p>`;

const status = (state, message) => html`<${RunStatus} state=${state} message=${message} />`;

const lastSuccess = (backup) => ago(backup.lastSuccessAt) ?? 'never';

const targets = ({ spec }) => [...(spec.volumes ?? []), ...(spec.cluster ? ['cluster state'] : [])].join(', ');

function nextRun({ spec, nextRunAt }) {
  if (nextRunAt) return new Date(nextRunAt).toLocaleString([], { dateStyle: 'medium', timeStyle: 'long', hourCycle: 'h23' });
  return spec.suspend ? 'suspended' : 'on request';
}

const COLUMNS = [
  { title: 'Name', text: (backup) => backup.name, render: (backup) => html`<${Link} kind="backup" name=${backup.name} />` },
  HEALTH,
  { title: 'Saves', optional: true, text: targets },
  { title: 'Next run', optional: true, sortKey: (backup) => Date.parse(backup.nextRunAt) || 0, render: nextRun },
  { title: 'Last success', sortKey: (backup) => -Date.parse(backup.lastSuccessAt) || 0, render: lastSuccess },
];

export function BackupsView({ feed, name }) {
  const { value, error } = useObjects(feed, 'backup');
  return html`
    <${ListPage} title="Backups" name=${name} columns=${COLUMNS} rows=${value} error=${error} />
    ${value?.length === 0 && html`<p class="muted">To schedule a backup, apply a manifest with <code>kind: Backup</code>.</p>`}
  `;
}

export function BackupView({ feed, name }) {
  const { value, error } = useObjects(feed, 'backup');
  if (!value) return html`<${Loading} error=${error} />`;
  const backup = value.find((each) => each.name === name);
  return html`
    ${error && html`<${ErrorMessage} error=${error} />`}
    ${backup ? html`<${Details} feed=${feed} backup=${backup} />` : html`<${NotFound} resource=${`Backup ${name}`} />`}
  `;
}

function Details({ feed, backup }) {
  const { spec } = backup;
  const results = backup.results.map(({ target, snapshot, node, error }) => [target, snapshot, node, status(error ? 'failed' : 'saved', error)]);
  const restores = backup.restores.map((each) => [html`<${Link} kind="volume" name=${each.volume} />`, each.snapshot, each.node, ago(each.startedAt), status(each.phase, each.message)]);
  const rows = (runs) => runs.map((run) => [run.number, run.dueAt ? 'schedule' : 'request', ago(run.startedAt), status(run.state, run.message)]);
  return html`
    <div class="title"><h1>${backup.name}</h1><${Health} health=${backup.health} /></div>
    <${HealthNotice} health=${backup.health} />
    ${backup.warnings.map((warning) => html`<p class="warning">${warning}</p>`)}
    <${Properties} entries=${[
      ['Repository', html`<code>${spec.repository.url}</code>`],
      ['Saves', targets(backup)],
      ['Schedule', spec.schedule && html`<code>${spec.schedule}</code> ${spec.timezone}`],
      ['Next run', nextRun(backup)],
      ['Last success', lastSuccess(backup)],
      ['Last verified', lastSuccess(backup.verification)],
      ['Retention', Object.entries(spec.retention ?? {}).map((rule) => rule.join(' ')).join(', ') || 'all snapshots'],
    ]} />
    <${Section} title="Latest results" columns=${['Target', 'Snapshot', 'Node', 'Status']} rows=${results} />
    <${Section} title="Restores" columns=${['Volume', 'Snapshot', 'Node', 'Started', 'Status']} rows=${restores} />
    <${Section} title="Runs" columns=${['Run', 'Trigger', 'Started', 'Status']} rows=${rows(backup.runs)} />
    <${Section} title="Verifications" columns=${['Verification', 'Trigger', 'Started', 'Status']} rows=${rows(backup.verification.runs)} />
    <${Timeline} key=${backup.id} feed=${feed} kind="backup" objectRef=${backup.id} />
  `;
}
