// The lists and pages of secrets and configs, which differ only in their `kind`. Content that the user enters exists
// only in the state of an open dialog.

import { patch, path, post } from './api.js';
import { ActionButtons, command, DialogButton, ErrorMessage } from './actions.js';
import { Age, Field, Health, Labels, labelTexts, Link, Loading, NotFound, Properties, useObjects } from './components.js';
import { Diff } from './diff.js';
import { Timeline } from './events.js';
import { formatBytes, pluralize } from './format.js';
import { canDeploy, isAdmin, manages } from './identity.js';
import { ageColumn, LABELS, ListPage, numberColumn, STACK, usersColumn } from './lists.js';
import { html, useState } from './preact.js';
import { Section } from './table.js';

/** Prevents a file that was chosen by mistake from being read. The manager enforces the lower limit of each kind. */
const MAX_FILE_BYTES = 1024 * 1024;

const OldVersion = () => html`<span class="chip error">old version</span>`;

const columns = (kind) => [
  { title: 'Name', text: (payload) => payload.name, render: (payload) => html`<${Link} kind=${kind} name=${payload.name} />` },
  STACK,
  usersColumn((payload, service) => payload.outdatedServices.includes(service) && html` <${OldVersion} />`),
  { ...numberColumn('Size', (payload) => payload.sizeBytes, formatBytes), optional: true },
  LABELS,
  ageColumn('Created', 'createdAt'),
  ageColumn('Updated', 'updatedAt'),
];

/** A rollout changes the services that have an old version, and also their health. */
const usePayloads = (feed, kind) => useObjects(feed, kind, feed.cluster.healthChanges);

function PayloadList({ feed, kind, title, name }) {
  const { value, error, reload } = usePayloads(feed, kind);
  const create = canDeploy(feed.identity) && html`<${DialogButton} label=${`Create ${kind}`}>
    ${(close) => html`<${CreateForm} feed=${feed} kind=${kind} onChange=${reload} close=${close} />`}
  <//>`;
  return html`<${ListPage} title=${title} name=${name} columns=${columns(kind)} rows=${value} error=${error} actions=${create} />`;
}

function PayloadPage({ feed, kind, title, name }) {
  const { value, error, reload } = usePayloads(feed, kind);
  const payload = value?.find((each) => each.name === name);
  if (!value) return html`<${Loading} error=${error} />`;
  if (!payload) return html`<${NotFound} resource=${`${title} ${name}`} />`;
  const services = new Map([...feed.cluster.services.values()].map((service) => [service.name, service]));
  const users = payload.services.map((service) => [
    html`<${Link} kind="service" name=${service} />`,
    services.has(service) && html`<${Health} health=${services.get(service).health} />`,
    payload.outdatedServices.includes(service) ? html`<${OldVersion} />` : 'current',
  ]);
  return html`
    <div class="title">
      <h1>${name}</h1>
      ${manages(feed.identity, payload.stack) && html`<div class="buttons"><${DialogButton} label="Update" title=${`Update ${kind} ${name}`}>
        ${(close) => html`<${UpdateForm} kind=${kind} payload=${payload} onChange=${reload} close=${close} />`}
      <//></div>`}
    </div>
    ${error && html`<${ErrorMessage} error=${error} />`}
    <${Properties} entries=${[
      ['Stack', payload.stack && html`<${Link} kind="stack" name=${payload.stack} />`],
      ['Size', formatBytes(payload.sizeBytes)],
      ['Retained versions', payload.versions],
      ['Template driver', payload.templateDriver],
      ['Labels', labelTexts(payload.labels).length > 0 && html`<${Labels} labels=${payload.labels} />`],
      ['Created', html`<${Age} time=${payload.createdAt} /> ago`],
      ['Updated', html`<${Age} time=${payload.updatedAt} /> ago`],
    ]} />
    <${Section} title="Used by" columns=${['Service', 'Health', 'Version']} rows=${users} empty=${`No service uses this ${kind}.`} />
    <${Timeline} key=${payload.id} feed=${feed} kind=${kind} objectRef=${payload.id} />
  `;
}

export const SecretsView = (props) => html`<${PayloadList} ...${props} kind="secret" title="Secrets" />`;
export const ConfigsView = (props) => html`<${PayloadList} ...${props} kind="config" title="Configs" />`;
export const SecretView = (props) => html`<${PayloadPage} ...${props} kind="secret" title="Secret" />`;
export const ConfigView = (props) => html`<${PayloadPage} ...${props} kind="config" title="Config" />`;

export const toBase64 = (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));

const NO_CONTENT = new Uint8Array();

/**
 * Reads bytes from a text field or a file, whichever was changed last. The field of a secret is a masked text area,
 * because a password field would drop line breaks, and the browser would offer to save its value.
 */
function ContentInput({ kind, content, setContent, autofocus }) {
  const [error, setError] = useState();
  const type = ({ target }) => {
    target.form.elements.file.value = '';
    setError(undefined);
    setContent(new TextEncoder().encode(target.value));
  };
  const read = async ({ target }) => {
    const [file] = target.files;
    target.form.querySelector('textarea').value = '';
    setError(undefined);
    setContent(NO_CONTENT);
    if (file?.size > MAX_FILE_BYTES) return setError({ message: `${file.name} is too large for a ${kind}: it has ${formatBytes(file.size)}` });
    const bytes = await file?.arrayBuffer().catch(setError);
    if (bytes && target.files[0] === file) setContent(new Uint8Array(bytes));
  };
  const size = `${pluralize(content.length, 'byte')}${content.at(-1) === 10 ? ', including a line break at the end' : ''}`;
  return html`
    <${Field} label="Content" hint=${size}>
      <textarea class=${kind === 'secret' ? 'masked' : ''} rows=${kind === 'secret' ? 3 : 10} autofocus=${autofocus} onInput=${type}
        autocomplete="off" autocapitalize="off" ref=${(field) => field?.setAttribute('spellcheck', 'false')}></textarea>
    <//>
    <${Field} label="Or read it from a file"><input type="file" name="file" onChange=${read} /><//>
    ${error && html`<${ErrorMessage} error=${error} />`}
  `;
}

const STACK_LABEL = 'com.docker.stack.namespace';

function CreateForm({ feed, kind, onChange, close }) {
  const [name, setName] = useState('');
  const [stack, setStack] = useState('');
  const [content, setContent] = useState(NO_CONTENT);
  const admin = isAdmin(feed.identity);
  const stackHint = admin
    ? `Optional. The deployers of this stack can use and update the ${kind}.`
    : `One of your stacks: ${feed.identity.access.stacks.join(', ')}. The name must start with the stack and an underscore.`;
  const create = () => post(`/${kind}s`, { name, labels: stack ? { [STACK_LABEL]: stack } : {}, content: toBase64(content) }).then(onChange);
  return html`<form class="fields">
    <${Field} label="Name"><input name="name" autofocus autocomplete="off" onInput=${(event) => setName(event.target.value.trim())} /><//>
    <${Field} label="Stack" hint=${stackHint}><input name="stack" autocomplete="off" onInput=${(event) => setStack(event.target.value.trim())} /><//>
    <${ContentInput} kind=${kind} content=${content} setContent=${setContent} />
    <${ActionButtons} label="Create" action=${create} close=${close} ready=${name !== '' && content.length > 0 && manages(feed.identity, stack)}
      cli=${command(kind, 'create', ...(stack ? ['--label', `${STACK_LABEL}=${stack}`] : []), name || 'NAME', '-')} />
  </form>`;
}

/** The only changed fields are digests of the content, which are of no use in a preview. */
const withoutFields = (report) => ({ ...report, changes: report.changes.map((change) => ({ ...change, fields: [] })) });

/** Previews the update, which includes the services that get the new version, and then applies it. */
function UpdateForm({ kind, payload, onChange, close }) {
  const [content, setContent] = useState(NO_CONTENT);
  const [preview, setPreview] = useState({});
  const send = (dryRun, query = '') => patch(path`/${kind}s/${payload.id}` + query, { content: toBase64(content), dryRun });
  const requestPreview = async (event) => {
    event.preventDefault();
    setPreview({ content, ...(await send(true).then((changes) => ({ changes }), (error) => ({ error }))) });
  };
  // A preview applies only to the content that it was requested for.
  const { changes, error } = preview.content === content ? preview : {};
  const updated = changes?.changes.filter((change) => change.kind === 'service' && change.action === 'updated').length;
  const { services, outdatedServices } = payload;
  return html`<form class="fields" onSubmit=${requestPreview}>
    <p>${services.length === 0 ? `No service uses this ${kind}.` : `Used by ${services.join(', ')}. The preview shows which services are updated.`}</p>
    ${outdatedServices.length > 0 && html`<p class="warning">
      An old version is in use by ${outdatedServices.join(', ')}. To update only the services, enter the current content again.
    </p>`}
    <${ContentInput} kind=${kind} content=${content} setContent=${setContent} autofocus />
    ${error && html`<${ErrorMessage} error=${error} />`}
    ${changes
      ? html`<${Diff} changes=${withoutFields(changes)} />
        <${ActionButtons} label=${updated > 0 ? `Update ${kind} and ${pluralize(updated, 'service')}` : `Update ${kind}`} close=${close}
          cli=${command(kind, 'update', payload.name, '-')} action=${(query) => send(false, query).then(onChange)} />`
      : html`<p class="buttons">
        <button type="button" class="borderless" onClick=${close}>Cancel</button>
        <button class="primary" disabled=${content.length === 0}>Preview changes</button>
      </p>`}
  </form>`;
}
