// The list of access tokens. A new token exists only in the state of the dialog that created it.

import { del, path, post } from './api.js';
import { ActionButtons, command, DialogButton } from './actions.js';
import { Age, Field, Remaining, useObjects } from './components.js';
import { formatQuota } from './format.js';
import { ListPage } from './lists.js';
import { html, useState } from './preact.js';

const ROLES = {
  viewer: 'Reads everything except credentials and environment values.',
  deployer: 'Reads like a viewer, and manages the stacks that you choose.',
  admin: 'Has all permissions, which is equivalent to root on every node.',
};

const LIFETIME_DAYS = [1, 7, 30, 90, 365];
const DEFAULT_LIFETIME_DAYS = 90;
const SECONDS_PER_DAY = 86_400;

/** The lists that apply only to a deployer, with their CLI option, label, and hint. */
const SCOPES = {
  stacks: ['--stack', 'Stacks', 'For example: shop, shop-*'],
  domains: ['--domain', 'Domains', 'Optional. Limits the hosts of its routes, for example: *.shop.example.com'],
  grants: ['--grant', 'Grants', "Optional. Exceptions to a deployer's limits, for example: host-ports"],
};

const limitsOf = (token) =>
  [
    token.role !== 'deployer' && 'Whole cluster',
    ...Object.entries(SCOPES).map(([key, [, label]]) => token[key].length > 0 && `${label}: ${token[key].join(', ')}`),
    token.quota && `Quota: ${formatQuota(token.quota)}`,
  ].filter(Boolean);

function expiry({ expiresAt }) {
  if (!expiresAt) return 'never';
  return Date.parse(expiresAt) > Date.now() ? html`in <${Remaining} time=${expiresAt} />` : html`<span class="chip error">expired</span>`;
}

const userOf = (token) => (token.session ? token.createdBy : `token:${token.name}`);

/** Returns the valid tokens that a token created, directly or not. An older token was created by an earlier one with the same name. */
function descendantsOf(root, tokens) {
  const found = new Set([root]);
  for (const creator of found) {
    tokens
      .filter((token) => !token.session && token.createdBy === userOf(creator) && Date.parse(token.createdAt) >= Date.parse(creator.createdAt))
      .forEach((token) => found.add(token));
  }
  return [...found].slice(1).filter(({ expiresAt }) => !expiresAt || Date.parse(expiresAt) > Date.now()).map((token) => token.name);
}

const columns = (identity, tokens, reload) => [
  { title: 'Name', text: (token) => token.name, render: (token) => html`${token.name}${token.session && html`<p class="detail">signed in with rule ${token.session.rule}</p>`}${token.certificate && html`<p class="detail">with a client certificate</p>`}` },
  { title: 'Role', text: (token) => token.role },
  { title: 'Scope', optional: true, text: (token) => limitsOf(token).join(' '), render: (token) => limitsOf(token).map((line, i) => html`<p class=${i > 0 ? 'detail' : ''}>${line}</p>`) },
  {
    title: 'Created',
    optional: true,
    text: (token) => token.createdBy,
    sortKey: (token) => -Date.parse(token.createdAt),
    render: (token) => html`<${Age} time=${token.createdAt} /> ago${token.createdBy && html`<p class="detail">by ${token.createdBy}</p>`}`,
  },
  { title: 'Expires', sortKey: (token) => (token.expiresAt ? Date.parse(token.expiresAt) : Number.MAX_SAFE_INTEGER), render: expiry },
  { title: 'Actions', render: (token) => html`<${RevokeButton} name=${token.name} own=${!token.session && identity.name === userOf(token)} created=${descendantsOf(token, tokens)} reload=${reload} />` },
];

export function TokensView({ feed, name }) {
  const { value, error, reload } = useObjects(feed, 'token');
  const create = html`<${DialogButton} label="Create token">${(close) => html`<${CreateForm} reload=${reload} close=${close} />`}<//>`;
  return html`<${ListPage} title="Tokens" name=${name} columns=${columns(feed.identity, value, reload)} rows=${value} error=${error} actions=${create} />`;
}

const RevokeButton = ({ name, own, created, reload }) => html`<${DialogButton} label="Revoke" title=${`Revoke token ${name}`}>
  ${(close) => html`
    <p>The token will stop working immediately, and its connections will be closed.</p>
    ${created.length > 0 && html`<p class="warning">The tokens that it created stay valid until you revoke them too: ${created.join(', ')}.</p>`}
    ${own && html`<p class="warning">You are signed in with this token, so your session will end.</p>`}
    <${ActionButtons} label="Revoke" destructive cli=${command('token', 'revoke', name)} close=${close} action=${() => del(path`/tokens/${name}`).then(reload)} />
  `}
<//>`;

function CreateForm({ reload, close }) {
  const [form, setForm] = useState({ name: '', role: 'viewer', days: String(DEFAULT_LIFETIME_DAYS), stacks: '', domains: '', grants: '' });
  const [credentials, setCredentials] = useState();
  if (credentials) return html`<${NewToken} credentials=${credentials} close=${close} />`;
  const bind = (key) => ({ name: key, value: form[key], autocomplete: 'off', onInput: ({ target }) => setForm((previous) => ({ ...previous, [key]: target.value })) });
  const { role } = form;
  const name = form.name.trim();
  const days = Number(form.days);
  const scopes = role === 'deployer' ? Object.keys(SCOPES) : [];
  const listOf = (key) => form[key].split(/[\s,]+/).filter(Boolean);
  const options = scopes.flatMap((key) => listOf(key).flatMap((value) => [SCOPES[key][0], value]));
  const create = async () => {
    setCredentials(await post('/tokens', { name, role, ttlSeconds: days * SECONDS_PER_DAY, ...Object.fromEntries(scopes.map((key) => [key, listOf(key)])) }));
    reload();
  };
  return html`<form class="fields">
    <div class="row">
      <${Field} label="Name"><input ...${bind('name')} autofocus /><//>
      <${Field} label="Expires"><select ...${bind('days')}>
        ${LIFETIME_DAYS.map((count) => html`<option value=${count}>in ${count} ${count === 1 ? 'day' : 'days'}</option>`)}
        <option value="0">never</option>
      </select><//>
    </div>
    <${Field} label="Role" hint=${ROLES[role]}><select ...${bind('role')}>${Object.keys(ROLES).map((each) => html`<option value=${each}>${each}</option>`)}</select><//>
    ${scopes.map((key) => html`<${Field} key=${key} label=${SCOPES[key][1]} hint=${SCOPES[key][2]}><input ...${bind(key)} /><//>`)}
    <${ActionButtons} label="Create" keepOpen action=${create} close=${close} ready=${name !== '' && (role !== 'deployer' || listOf('stacks').length > 0)}
      cli=${command('token', 'create', name || 'NAME', '--role', role, ...options, ...(days > 0 ? ['--ttl', `${days}d`] : []))} />
  </form>`;
}

function NewToken({ credentials: { token, managers }, close }) {
  const [label, setLabel] = useState('Copy');
  const copy = () => navigator.clipboard.writeText(token).then(() => setLabel('Copied'), () => setLabel('Copy failed'));
  return html`<div class="fields">
    <p class="warning" role="status">Save the token now, because it cannot be shown again.</p>
    <code class="token">${token}</code>
    <p>
      To use it with the CLI, set <code>SKEP_TOKEN</code> to it and <code>SKEP_HOST</code> to${' '}
      <code>${managers.map((address) => `https://${address}`).join(',')}</code>.
    </p>
    <p class="buttons">
      ${navigator.clipboard && html`<button onClick=${copy}>${label}</button>`}
      <button class="primary" onClick=${close}>Done</button>
    </p>
  </div>`;
}
