import { Feed } from './feed.js';
import { html, render } from './preact.js';
import { BackupsView, BackupView } from './backups.js';
import { ClusterView } from './cluster.js';
import { EventsView } from './events.js';
import { GitSourcesView, GitSourceView } from './git-source.js';
import { NodeView } from './node.js';
import { RoutesView } from './routes.js';
import { Sidebar } from './sidebar.js';
import { ServiceView } from './service.js';
import { StackView } from './stack.js';
import { TaskView } from './task.js';
import { ApplyView } from './apply.js';
import { ConfigsView, NetworksView, NodesView, SecretsView, ServicesView, StacksView, VolumesView } from './lists.js';
import { ConnectionStatus } from './connection.js';
import { canDeploy, Identity } from './identity.js';

/** Maps the first segment of a route, such as "service" in #/service/web, to its view. */
const VIEWS = {
  '': ClusterView,
  stacks: StacksView,
  services: ServicesView,
  routes: RoutesView,
  nodes: NodesView,
  volumes: VolumesView,
  backups: BackupsView,
  backup: BackupView,
  networks: NetworksView,
  secrets: SecretsView,
  configs: ConfigsView,
  gitsources: GitSourcesView,
  gitsource: GitSourceView,
  node: NodeView,
  service: ServiceView,
  stack: StackView,
  task: TaskView,
  events: EventsView,
  apply: ApplyView,
};

const NAV_ITEMS = [
  ['', 'Overview'],
  ['stacks', 'Stacks'],
  ['services', 'Services'],
  ['routes', 'Routes'],
  ['nodes', 'Nodes'],
  ['volumes', 'Volumes'],
  ['backups', 'Backups'],
  ['networks', 'Networks'],
  ['secrets', 'Secrets'],
  ['configs', 'Configs'],
  ['gitsources', 'Git'],
  ['events', 'Events'],
  ['apply', 'Apply'],
];

/** The navigation item that each detail page belongs to. */
const PARENTS = { stack: 'stacks', service: 'services', task: 'services', node: 'nodes', gitsource: 'gitsources', backup: 'backups' };

function currentRoute() {
  const [, view = '', ref = ''] = location.hash.split('/');
  try {
    return { view: Object.hasOwn(VIEWS, view) ? view : '', ref: decodeURIComponent(ref) };
  } catch {
    return { view: '', ref: '' }; // The URL contains an invalid percent-encoding.
  }
}

const NotAllowed = () => html`<p class="muted">This page requires the deployer or admin role. <a href="#/">Back to the overview</a></p>`;

function Page({ feed, route }) {
  const isAllowed = (view) => view !== 'apply' || canDeploy(feed.identity);
  const View = isAllowed(route.view) ? VIEWS[route.view] : NotAllowed;
  return html`
    <a class="skip-link" href="#main" onClick=${focusMain}>Skip to content</a>
    <header class="top-bar">
      <a class="brand" href="#/"><img src="/dashboard/skep.svg" alt="" width="22" height="22" />skep</a>
      <nav aria-label="Main">
        ${NAV_ITEMS.filter(([view]) => isAllowed(view)).map(
          ([view, name]) =>
            html`<a href=${`#/${view}`} aria-current=${view === route.view ? 'page' : view === PARENTS[route.view] ? 'true' : undefined}>${name}</a>`,
        )}
      </nav>
      <${ConnectionStatus} connection=${feed.connection} />
      <${Identity} identity=${feed.identity} />
    </header>
    <${Sidebar} cluster=${feed.cluster} route=${route} />
    <main id="main" tabindex="-1">
      ${feed.cluster.nodes.size > 0 && html`<${View} key=${`${route.view}/${route.ref}`} feed=${feed} cluster=${feed.cluster} name=${route.ref} />`}
    </main>
  `;
}

const focusMain = (event) => {
  event.preventDefault();
  document.getElementById('main').focus();
};

const page = document.getElementById('page');
page.textContent = '';
const renderPage = () => {
  const route = currentRoute();
  const name = feed.cluster.nodes.get(route.ref)?.hostname ?? feed.cluster.tasks.get(route.ref)?.name ?? route.ref;
  document.title = name ? `${name} · skep` : 'skep';
  render(html`<${Page} feed=${feed} route=${route} />`, page);
};
const feed = new Feed(renderPage);
addEventListener('hashchange', () => {
  renderPage();
  scrollTo(0, 0);
});
renderPage();
