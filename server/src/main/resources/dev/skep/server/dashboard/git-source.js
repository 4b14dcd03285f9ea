// The list of Git sources and the page of one source. Anyone who can push to a repository controls its commit messages,
// so they are rendered only as text, in <bdi> elements so that they cannot reorder the text around them.

import { get, path, post } from './api.js';
import { abandonFlags, ActionButtons, command, consentQuery, DialogButton, ErrorMessage, splitNames } from './actions.js';
import { Age, Health, HealthNotice, Link, Loading, NotFound, Outcome, Properties, useObjects, useRequest } from './components.js';
import { Timeline } from './events.js';
import { formatQuota } from './format.js';
import { isAdmin } from './identity.js';
import { HEALTH, ListPage } from './lists.js';
import { html, useState } from './preact.js';

const SHORT_COMMIT_LENGTH = 7;

/** Returns the sync whose commit was applied last. A rejected or blocked commit leaves the previous one in place. */
const currentSync = (source) => source.syncs.find(({ outcome }) => outcome !== 'Rejected' && outcome !== 'Blocked');

/** Describes the ref that a source follows, such as "branch main". */
const refText = ({ ref = {} }) => Object.entries(ref).flat().join(' ') || 'default branch';

const CommitId = ({ id }) => html`<code title=${id}>${id.slice(0, SHORT_COMMIT_LENGTH)}</code>`;

const Suspended = ({ source }) => source.spec.suspend && html` <span class="chip">Suspended</span>`;

const COLUMNS = [
  { title: 'Name', text: (source) => source.name, render: (source) => html`<${Link} kind="gitsource" name=${source.name} /><${Suspended} source=${source} />` },
  HEALTH,
  {
    title: 'Repository',
    optional: true,
    text: ({ spec }) => `${spec.url} ${refText(spec)} ${spec.path ?? ''}`,
    render: ({ spec }) => html`<code>${spec.url}</code><p class="detail">${refText(spec)}${spec.path && `, path ${spec.path}`}</p>`,
  },
  {
    title: 'Current commit',
    optional: true,
    text: ({ current }) => (current ? `${current.commit} ${current.subject}` : ''),
    render: ({ current }) => current && html`<${CommitId} id=${current.commit} /><p class="detail reason"><bdi>${current.subject}</bdi></p>`,
  },
  {
    title: 'Last sync',
    optional: true,
    sortKey: ({ syncs: [latest] }) => (latest ? -Date.parse(latest.at) : 0),
    render: ({ syncs: [latest] }) => latest && html`<${Age} time=${latest.at} /> ago`,
  },
];

export function GitSourcesView({ feed, name }) {
  const { value, error } = useObjects(feed, 'gitsource');
  const rows = value?.map((source) => ({ ...source, current: currentSync(source) }));
  return html`
    <${ListPage} title="Git sources" noun="Git sources" name=${name} columns=${COLUMNS} rows=${rows} error=${error} />
    ${rows?.length === 0 && isAdmin(feed.identity) && html`<p class="muted">To deploy from a repository, run <code>skep git add NAME URL</code>.</p>`}
  `;
}

export function GitSourceView({ feed, name }) {
  const { value, error, reload } = useObjects(feed, 'gitsource');
  if (!value) return html`<${Loading} error=${error} />`;
  const source = value.find((each) => each.name === name);
  return html`
    ${error && html`<${ErrorMessage} error=${error} />`}
    ${source ? html`<${Details} feed=${feed} source=${source} reload=${reload} />` : html`<${NotFound} resource=${`Git source ${name}`} />`}
  `;
}

function Details({ feed, source, reload }) {
  const { spec } = source;
  const current = currentSync(source);
  return html`
    <div class="title">
      <h1>${source.name}</h1>
      <${Health} health=${source.health} />
      <${Suspended} source=${source} />
      ${isAdmin(feed.identity) && html`<${Actions} source=${source} reload=${reload} />`}
    </div>
    <${HealthNotice} health=${source.health} />
    ${source.health.warnings?.map((text) => html`<p class="warning">${text}</p>`)}
    <${Properties} entries=${[
      ['Repository', html`<code>${spec.url}</code>`],
      ['Follows', refText(spec)],
      ['Path', spec.path],
      ['Current commit', current && html`<${CommitId} id=${current.commit} />`],
      ['Poll interval', spec.interval],
      ['Prune', spec.prune ? 'on' : 'off'],
      ['Self-heal', spec.selfHeal ? 'on' : 'off'],
      ['Apply set', spec.set],
      ['Commit statuses', spec.reportStatus?.provider],
      ['Quota', source.quota && formatQuota(source.quota)],
    ]} />
    ${source.drift.length > 0 && html`<${Drift} drift=${source.drift} />`}
    <section class="syncs" aria-label="Syncs">
      <header><h2>Syncs</h2></header>
      ${source.syncs.length === 0
        ? html`<p class="muted">No commit has been synced yet.</p>`
        : html`<ol class="panel">${source.syncs.map((sync) => html`<${Sync} key=${sync.number} sync=${sync} />`)}</ol>`}
    </section>
    <${Timeline} key=${source.id} feed=${feed} kind="gitsource" objectRef=${source.id} />
  `;
}

function Actions({ source: { name, spec }, reload }) {
  const run = (verb, query = '') => post(path`/gitsources/${name}/${verb}` + query).then(reload);
  const [label, verb, effect] = spec.suspend
    ? ['Resume', 'resume', 'The cluster follows the repository again, starting with its latest commit.']
    : ['Suspend', 'suspend', 'Until you resume the source, it applies no commits and reverts no manual changes. Its stacks keep running.'];
  return html`<div class="buttons">
    ${!spec.suspend && html`<${DialogButton} label="Sync" title=${`Sync ${name}`}>${(close) => html`<${SyncForm} name=${name} run=${run} close=${close} />`}<//>`}
    <${DialogButton} key=${verb} label=${label} title=${`${label} ${name}`}>
      ${(close) => html`<p>${effect}</p><${ActionButtons} label=${label} cli=${command('git', verb, name)} action=${() => run(verb)} close=${close} />`}
    <//>
  </div>`;
}

/** A sync runs after the request has completed, so the user must decide in advance whether to force it. */
function SyncForm({ name, run, close }) {
  const [force, setForce] = useState(false);
  const [typed, setTyped] = useState('');
  const volumes = splitNames(typed);
  return html`
    <p>Applies the latest commit again. This reverts manual changes to the objects that the source manages.</p>
    <p class="warning"><label>
      <input type="checkbox" checked=${force} onChange=${(event) => setForce(event.target.checked)} /> Force the sync, even if it prunes every stack or leaves a running service without a node
    </label></p>
    <p><label>Volumes whose data the sync may abandon <input name="abandon" autocomplete="off" placeholder="None" value=${typed} onInput=${(event) => setTyped(event.target.value)} /></label></p>
    <${ActionButtons} label="Sync" cli=${command('git', 'sync', name, ...(force ? ['--force'] : []), ...abandonFlags(volumes))} action=${() => run('sync', consentQuery(force, volumes))} close=${close} />
  `;
}

const Drift = ({ drift }) => html`<section aria-label="Drift">
  <h2>Drift</h2>
  <table class="list">
    <thead><tr><th>Object</th><th>Field</th><th>Change</th><th>Changed by</th></tr></thead>
    <tbody>
      ${drift.map(
        ({ kind, name, field, change, author }) => html`<tr>
          <th scope="row"><span class="muted">${kind}</span> <${Link} kind=${kind} id=${name} name=${name} /></th>
          <td><code>${field}</code></td>
          <td class="reason">${change}</td>
          <td>${author}</td>
        </tr>`,
      )}
    </tbody>
  </table>
</section>`;

const codeLines = (lines) => lines.map((line) => html`<code class="line">${line}</code>`);

const Sync = ({ sync }) => html`<li>
  <p class="title">
    <${Outcome} outcome=${sync.outcome} />
    <${CommitId} id=${sync.commit} />
    <bdi>${sync.subject}</bdi>
    ${sync.selfHeal && html`<span class="chip">Self-heal</span>`}
    <span class="muted">${sync.author && html`<bdi>${sync.author}</bdi> · `}<${Age} time=${sync.at} /> ago</span>
  </p>
  ${sync.message && html`<p class="reason">${sync.message}</p>`}
  ${sync.problems.length > 0 && html`<p class=${sync.outcome === 'Rejected' ? 'error-message' : 'warning'}>${codeLines(sync.problems)}</p>`}
  ${sync.changes.length > 0 && html`<details><summary>Changes</summary>${codeLines(sync.changes)}</details>`}
</li>`;

/** Warns that a Git source will revert manual changes to a stack. */
export function GitNotice({ stack }) {
  const { value: source } = useRequest(() => findSource(stack), stack);
  return source && html`<p class="warning" role="note">
    Managed by Git source <${Link} kind="gitsource" name=${source.name} />. Its ${source.spec.selfHeal ? 'self-healing' : 'next commit'} reverts this change, unless you suspend it.
  </p>`;
}

async function findSource(stack) {
  const sources = (await get('/gitsources')).filter(({ spec }) => !spec.suspend);
  const sets = sources.length > 0 ? await get('/sets') : [];
  const owner = sets.find(({ members }) => members.some(({ kind, name }) => kind === 'stack' && name === stack));
  return sources.find(({ spec }) => spec.set === owner?.name);
}
