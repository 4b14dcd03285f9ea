// The signed-in user. The dashboard uses the role only to hide actions; the manager authorizes every request.

import { signOut } from './api.js';
import { html } from './preact.js';

export const isAdmin = (identity) => identity?.access.role === 'ADMIN';

/** Returns whether the user can change at least one stack. */
export const canDeploy = (identity) => isAdmin(identity) || identity?.access.role === 'DEPLOYER';

/** Returns whether a name matches a pattern in which "*" matches any characters. */
export const matches = (pattern, name) => new RegExp(`^${pattern.replaceAll('.', '\\.').replaceAll(/\*+/g, '.*')}$`).test(name);

/** Returns whether the user can change a stack. Only administrators manage objects without a stack. */
export const manages = (identity, stack) =>
  isAdmin(identity) || (canDeploy(identity) && Boolean(stack) && identity.access.stacks.some((pattern) => matches(pattern, stack)));

/** Shows the user's name and role. */
export const Identity = ({ identity }) => identity && html`<p class="identity">
  <span class="name" title=${identity.name}>${identity.name}</span>
  <span class="chip" title=${identity.access.stacks?.join(', ')}>${identity.access.role.toLowerCase()}</span>
  ${identity.hasSession && html`<button class="borderless" onClick=${() => signOut(identity)}>Sign out</button>`}
</p>`;
