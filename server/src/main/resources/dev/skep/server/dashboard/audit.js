// The audit log. The managers search it, because the page holds only the latest records.

import { get } from './api.js';
import { ErrorMessage } from './actions.js';
import { Field, Loading, usePolling } from './components.js';
import { formatDateTime } from './format.js';
import { html, useState } from './preact.js';

const LIMIT = 200;

/** Each request makes every manager read its log files. */
const POLL_INTERVAL_MS = 60_000;

/** The CSS class of each outcome. */
const OUTCOME_CLASSES = { succeeded: 'ok', relayed: 'ok', partial: 'pending', unknown: 'pending', failed: 'error', denied: 'error', lost: 'error' };

export function AuditView() {
  const [{ query, count }, setSearch] = useState({ query: '', count: 0 });
  const search = (event) => {
    event.preventDefault();
    const filters = [...new FormData(event.target)].filter(([, value]) => value);
    const parameters = filters.map(([name, value]) => [name, name === 'until' ? new Date(value).toISOString() : value.trim()]);
    setSearch({ query: String(new URLSearchParams(parameters)), count: count + 1 });
  };
  return html`
    <h1>Audit log</h1>
    <form class="filters" onSubmit=${search}>
      <${Field} label="User"><input name="user" placeholder="alice or token:ci" /><//>
      <${Field} label="Text"><input name="search" placeholder="shop_web" /><//>
      <${Field} label="Outcome"><select name="outcome">
        <option value="">all</option>
        ${Object.keys(OUTCOME_CLASSES).map((outcome) => html`<option value=${outcome}>${outcome}</option>`)}
      </select><//>
      <${Field} label="Before"><input name="until" type="datetime-local" /><//>
      <button>Search</button>
    </form>
    <${Records} key=${count} query=${query} />
  `;
}

function Records({ query }) {
  const { value, error } = usePolling(() => get(`/audit?limit=${LIMIT}&${query}`), undefined, POLL_INTERVAL_MS);
  if (!value) return html`<${Loading} error=${error} />`;
  const { records, warnings } = value;
  return html`
    ${error && html`<${ErrorMessage} error=${error} />`}
    ${warnings.map((warning) => html`<p class="warning">${warning}</p>`)}
    ${records.some((record) => record.outcome === 'lost') && html`<p class="warning">The log is incomplete. See the records with the outcome lost.</p>`}
    <ol class="audit panel" aria-label="Audit records">
      ${records.toReversed().map((record) => html`<${Record} record=${record} />`)}
      ${records.length === 0 && html`<li class="empty">No records found.</li>`}
    </ol>
    ${records.length === LIMIT && html`<p class="muted">These are the latest ${LIMIT} records. To see earlier ones, set <b>Before</b>.</p>`}
  `;
}

const Record = ({ record }) => html`<li>
  <time class="muted" datetime=${record.at}>${formatDateTime(record.at)}</time>
  <span>
    <span class=${`state ${OUTCOME_CLASSES[record.outcome] ?? ''}`}>${record.outcome}${record.status > 0 && ` (${record.status})`}</span>
    ${record.count > 1 && html` <span class="chip" title=${`${record.count} requests`}>×${record.count}</span>`}
  </span>
  <div><b>${record.user}</b><p class="detail">${[record.address, record.node].filter(Boolean).join(' → ')}</p></div>
  <div><code>${record.request}</code><p class="detail">${record.details}</p></div>
</li>`;
