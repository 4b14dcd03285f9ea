// The navigation has two levels: groups in the top bar, and the pages of the current group above the content.

import { canDeploy, isAdmin } from './identity.js';
import { html } from './preact.js';

/** The pages of each group, as pairs of a view and a title. A group opens on its first page. */
const GROUPS = {
  Overview: [['', 'Overview']],
  Workloads: [['stacks', 'Stacks'], ['services', 'Services'], ['images', 'Outdated images'], ['secrets', 'Secrets'], ['configs', 'Configs'], ['gitsources', 'Git'], ['apply', 'Apply']],
  Network: [['routes', 'Routes'], ['floatingaddresses', 'Floating addresses'], ['networks', 'Networks']],
  Storage: [['volumes', 'Volumes'], ['backups', 'Backups']],
  Cluster: [['nodes', 'Nodes'], ['events', 'Events'], ['tokens', 'Tokens'], ['audit', 'Audit log']],
};

/** The page that each detail view belongs to. */
const PARENTS = {
  stack: 'stacks',
  service: 'services',
  task: 'services',
  route: 'routes',
  floatingaddress: 'floatingaddresses',
  secret: 'secrets',
  config: 'configs',
  gitsource: 'gitsources',
  volume: 'volumes',
  backup: 'backups',
  node: 'nodes',
};

/** Returns the role that a view requires and the user lacks, or undefined if the user can open it. */
export function missingRole(identity, view) {
  if (view === 'apply' && !canDeploy(identity)) return 'deployer or admin';
  return ['tokens', 'audit'].includes(view) && !isAdmin(identity) ? 'admin' : undefined;
}

const pageOf = (view) => PARENTS[view] ?? view;

const groupOf = (view) => Object.values(GROUPS).find((pages) => pages.some(([each]) => each === pageOf(view)));

export const GroupLinks = ({ view }) => html`<nav aria-label="Main">
  ${Object.entries(GROUPS).map(([name, pages]) => html`<a href=${`#/${pages[0][0]}`} aria-current=${pages === groupOf(view) ? 'true' : undefined}>${name}</a>`)}
</nav>`;

export function PageLinks({ identity, view }) {
  const pages = groupOf(view).filter(([each]) => !missingRole(identity, each));
  return pages.length > 1 && html`<nav class="tabs" aria-label="Pages">
    ${pages.map(([each, title]) => html`<a href=${`#/${each}`} aria-current=${each === view ? 'page' : each === pageOf(view) ? 'true' : undefined}>${title}</a>`)}
  </nav>`;
}
