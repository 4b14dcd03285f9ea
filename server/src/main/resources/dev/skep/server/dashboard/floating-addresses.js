// The list of floating addresses and the page of one address.

import { ErrorMessage } from './actions.js';
import { Age, Health, HealthNotice, Link, Loading, NotFound, Properties, useObjects } from './components.js';
import { Timeline } from './events.js';
import { HEALTH, ListPage } from './lists.js';
import { html } from './preact.js';
import { Section } from './table.js';

const KIND = 'floatingaddress';

/** The CSS class of each state of a node or a hook. The other states are neutral. */
const STATE_CLASSES = { holding: 'ok', ready: 'ok', succeeded: 'ok', leaving: 'pending', pending: 'pending', degraded: 'error', unable: 'error', down: 'error', failed: 'error' };

const State = ({ state }) => html`<span class=${`state ${STATE_CLASSES[state] ?? ''}`}>${state}</span>`;

const ipAddress = ({ address }) => address || 'hook only';

/** Without a quorum, the managers list no nodes, although one may hold the address. */
const holderName = ({ holder, nodes }) => holder || (nodes.length > 0 ? 'none' : 'unknown');

function NodeLink({ cluster, name }) {
  const [node, ...others] = [...cluster.nodes.values()].filter((each) => each.hostname === name);
  return node && others.length === 0 ? html`<${Link} kind="node" id=${node.id} name=${name} />` : name;
}

const COLUMNS = [
  { title: 'Name', text: (address) => address.name, render: (address) => html`<${Link} kind=${KIND} name=${address.name} />` },
  HEALTH,
  { title: 'Address', optional: true, text: ipAddress },
  { title: 'Holder', text: holderName },
];

export function FloatingAddressesView({ feed, name }) {
  const { value, error } = useObjects(feed, KIND);
  return html`
    <${ListPage} title="Floating addresses" name=${name} columns=${COLUMNS} rows=${value} error=${error} />
    ${value?.length === 0 && html`<p class="muted">To keep one address available when a node fails, apply a manifest with <code>kind: FloatingAddress</code>.</p>`}
  `;
}

export function FloatingAddressView({ feed, name }) {
  const { value, error } = useObjects(feed, KIND);
  if (!value) return html`<${Loading} error=${error} />`;
  const address = value.find((each) => each.name === name);
  return html`
    ${error && html`<${ErrorMessage} error=${error} />`}
    ${address ? html`<${Details} feed=${feed} address=${address} />` : html`<${NotFound} resource=${`Floating address ${name}`} />`}
  `;
}

function Details({ feed, address }) {
  const { spec } = address;
  const link = (name) => html`<${NodeLink} cluster=${feed.cluster} name=${name} />`;
  const nodes = address.nodes.map((node) => [link(node.name), node.interfaceName, html`<${State} state=${node.state} /><p class="detail reason">${node.message}</p>`]);
  return html`
    <div class="title"><h1>${address.name}</h1><${Health} health=${address.health} /></div>
    <${HealthNotice} health=${address.health} />
    <${Properties} entries=${[
      ['Address', ipAddress(address)],
      ['Holder', address.holder ? link(address.holder) : holderName(address)],
      ['Held for', address.heldSince && html`<${Age} time=${address.heldSince} />`],
      ['Constraints', spec.placement?.constraints?.join(', ')],
      ['Hook', spec.onMove && html`<code>${spec.onMove.image}</code> ${address.hook !== 'none' && html`<${State} state=${address.hook} />`}`],
    ]} />
    <${Section} title="Nodes" columns=${['Node', 'Interface', 'State']} rows=${nodes} />
    <${Timeline} key=${address.id} feed=${feed} kind=${KIND} objectRef=${address.id} />
  `;
}
