import { get } from './api.js';
import { ErrorMessage } from './actions.js';
import { Age, Health, Link, NextStep, usePolling, WithAges } from './components.js';
import { healthClass, idleState } from './model.js';
import { html, useState } from './preact.js';

/** Number of problems that are listed until the user asks for all of them, so that the nodes stay in view. */
const MAX_VISIBLE_PROBLEMS = 8;

/** Number of warnings that are listed until the user asks for all of them, most urgent first. */
const MAX_VISIBLE_WARNINGS = 3;

/** The health of the cluster: a verdict, a summary for each kind of object, and the problems, worst first. */
export function ClusterStatus({ cluster }) {
  const { value, error } = usePolling(() => get('/status'), cluster.healthChanges);
  const problems = value?.problems ?? [];
  return html`
    <div class="title"><h1>Overview</h1>${value && html`<${Verdict} status=${value} />`}</div>
    ${error && html`<${ErrorMessage} error=${error} />`}
    <${Summary} cluster=${cluster} quorum=${value?.quorum} />
    ${!value && !error && html`<p class="muted" role="status">Checking for problems…</p>`}
    ${problems.length > 0 && html`<${Problems} problems=${problems} omitted=${value.omittedProblems} />`}
    ${value?.warnings.length > 0 && html`<${Warnings} warnings=${value.warnings} />`}
  `;
}

const countState = (objects, state) => objects.filter((each) => each.health.state === state).length;

const VERDICTS = { Healthy: 'The cluster is healthy', Progressing: 'Changes are in progress', Degraded: 'The cluster needs attention' };

const Verdict = ({ status }) => html`<p class=${`health ${healthClass(status)}`}>${VERDICTS[status.state]}</p>`;

function Summary({ cluster, quorum }) {
  const nodes = [...cluster.nodes.values()];
  const services = [...cluster.services.values()];
  const managers = quorum?.managers ?? nodes.filter((node) => node.role === 'manager').length;
  const longRunning = services.filter((service) => !service.mode.endsWith('-job') && !idleState(service));
  const total = longRunning.reduce((sum, { desired }) => sum + desired, 0);
  const missing = longRunning.reduce((sum, { running, desired }) => sum + Math.max(0, desired - running), 0);
  return html`<ul class="summary" aria-label="Summary">
    <${Tile} title="Managers" href="#/nodes" total=${managers} adjective=${quorum && 'reachable'} issues=${quorum ? [[managers - quorum.reachable, 'unreachable', 'error']] : []} />
    <${HealthTile} title="Nodes" objects=${nodes} />
    <${HealthTile} title="Stacks" objects=${[...cluster.stacks.values()]} />
    <${HealthTile} title="Services" objects=${services} />
    <${Tile} title="Tasks" href="#/services" total=${total} adjective="running" issues=${[[missing, 'not running', 'pending']]} />
  </ul>`;
}

function HealthTile({ title, objects }) {
  const issues = [[countState(objects, 'Degraded'), 'degraded', 'error'], [countState(objects, 'Progressing'), 'progressing', 'pending']];
  return html`<${Tile} title=${title} href=${`#/${title.toLowerCase()}`} total=${objects.length} adjective="healthy" issues=${issues} />`;
}

/** Shows a total and the first of the `issues` that occurs. Each issue has a count, a label, and a CSS class. */
function Tile({ title, href, total, adjective, issues }) {
  const [count, label, style] = issues.find(([each]) => each > 0) ?? [];
  return html`<li>
    <a class="panel" href=${href}>
      <span>${title}</span>
      <span>
        <b>${total.toLocaleString('en')}</b> ${count ? html`<span class=${`state ${style}`}>${count.toLocaleString('en')} ${label}</span>` : total > 0 && adjective && `all ${adjective}`}
      </span>
    </a>
  </li>`;
}

function Warnings({ warnings }) {
  const [showAll, setShowAll] = useState(false);
  const visible = showAll ? warnings : warnings.slice(0, MAX_VISIBLE_WARNINGS);
  return html`<section class="warnings" aria-label="Warnings">
    <header><h2>Warnings</h2><span class="muted">${warnings.length}</span></header>
    ${visible.map(({ reason, message }) => html`<p key=${message} class="warning"><b>${reason}</b> <${WithAges} text=${message} /></p>`)}
    ${visible.length < warnings.length && html`<button class="borderless" onClick=${() => setShowAll(true)}>Show all ${warnings.length} warnings</button>`}
  </section>`;
}

/** The kinds of problems that concern a part of a node, and are identified by that node. */
const NODE_PARTS = new Set(['certificate']);

function Problems({ problems, omitted }) {
  const [showAll, setShowAll] = useState(false);
  const visible = showAll ? problems : problems.slice(0, MAX_VISIBLE_PROBLEMS);
  return html`<section class="problems" aria-label="Problems">
    <header><h2>Problems</h2><span class="muted">${problems.length + omitted}</span></header>
    <ul class="panel">
      ${visible.map(
        ({ kind, id, name, health }) => html`<li key=${`${kind} ${id} ${health.reason}`} class=${healthClass(health)}>
          <${Health} health=${health} />
          <span class="object"><span class="muted">${kind}</span> <${Link} kind=${NODE_PARTS.has(kind) ? 'node' : kind} id=${id} name=${name} /></span>
          <span class="message"><b>${health.reason}</b> <${WithAges} text=${health.message} /><${NextStep} health=${health} /></span>
          <span class="muted">for <${Age} time=${health.since} /></span>
        </li>`,
      )}
    </ul>
    ${visible.length < problems.length && html`<button class="borderless" onClick=${() => setShowAll(true)}>Show all ${problems.length} problems</button>`}
    ${showAll && omitted > 0 && html`<p class="muted">And ${omitted} more.</p>`}
  </section>`;
}
