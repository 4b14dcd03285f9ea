import { Feed } from './feed.js';
import { html, render } from './preact.js';
import { BackupsView, BackupView } from './backups.js';
import { ClusterView } from './cluster.js';
import { EventsView } from './events.js';
import { FloatingAddressesView, FloatingAddressView } from './floating-addresses.js';
import { GitSourcesView, GitSourceView } from './git-source.js';
import { OutdatedImagesView } from './images.js';
import { NodeView } from './node.js';
import { RoutesView, RouteView } from './routes.js';
import { Sidebar } from './sidebar.js';
import { ServiceView } from './service.js';
import { StackView } from './stack.js';
import { TaskView } from './task.js';
import { ApplyView } from './apply.js';
import { AuditView } from './audit.js';
import { Loading } from './components.js';
import { NetworksView, NodesView, ServicesView, StacksView } from './lists.js';
import { GroupLinks, missingRole, PageLinks } from './navigation.js';
import { ConfigsView, ConfigView, SecretsView, SecretView } from './payloads.js';
import { TokensView } from './tokens.js';
import { VolumesView, VolumeView } from './volumes.js';
import { ConnectionStatus } from './connection.js';
import { Identity } from './identity.js';

/** Maps the first segment of a route, such as "service" in #/service/web, to its view. */
const VIEWS = {
  '': ClusterView,
  stacks: StacksView,
  services: ServicesView,
  images: OutdatedImagesView,
  routes: RoutesView,
  route: RouteView,
  floatingaddresses: FloatingAddressesView,
  floatingaddress: FloatingAddressView,
  nodes: NodesView,
  volumes: VolumesView,
  volume: VolumeView,
  backups: BackupsView,
  backup: BackupView,
  networks: NetworksView,
  secrets: SecretsView,
  secret: SecretView,
  configs: ConfigsView,
  config: ConfigView,
  gitsources: GitSourcesView,
  gitsource: GitSourceView,
  node: NodeView,
  service: ServiceView,
  stack: StackView,
  task: TaskView,
  events: EventsView,
  tokens: TokensView,
  audit: AuditView,
  apply: ApplyView,
};

function currentRoute() {
  const [, view = '', ref = ''] = location.hash.split('/');
  try {
    return { view: Object.hasOwn(VIEWS, view) ? view : '', ref: decodeURIComponent(ref) };
  } catch {
    return { view: '', ref: '' }; // The URL contains an invalid percent-encoding.
  }
}

function Content({ feed, route: { view, ref } }) {
  if (feed.cluster.nodes.size === 0) return feed.connection.state === 'connecting' && html`<${Loading} />`;
  const role = missingRole(feed.identity, view);
  if (role) return html`<p class="muted">This page requires the ${role} role. <a href="#/">Back to the overview</a></p>`;
  return html`<${VIEWS[view]} key=${`${view}/${ref}`} feed=${feed} cluster=${feed.cluster} name=${ref} />`;
}

function Page({ feed, route }) {
  return html`
    <a class="skip-link" href="#main" onClick=${focusMain}>Skip to content</a>
    <header class="top-bar">
      <a class="brand" href="#/"><img src="/dashboard/skep.svg" alt="" width="22" height="22" />skep</a>
      <${GroupLinks} view=${route.view} />
      <${ConnectionStatus} connection=${feed.connection} />
      <${Identity} identity=${feed.identity} />
    </header>
    <${Sidebar} cluster=${feed.cluster} route=${route} />
    <${PageLinks} identity=${feed.identity} view=${route.view} />
    <main id="main" tabindex="-1"><${Content} feed=${feed} route=${route} /></main>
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
