import { html } from './preact.js';
import { groupByStack, healthClass, severity, taskCount } from './model.js';
import { memo } from './components.js';
import { shortName } from './format.js';

/** Lists all services by stack. Serves as navigation and as the color legend for the cluster overview. */
export function Sidebar({ cluster, route }) {
  return html`<nav class="services" aria-label="Services">
    ${groupByStack(cluster).map(
      ([stack, services]) => html`
        <section key=${stack}>
          <h2>${stack ? html`<a href=${`#/stack/${encodeURIComponent(stack)}`} aria-current=${route.view === 'stack' && route.ref === stack ? 'page' : undefined}>${stack}</a>` : 'Standalone services'}</h2>
          <ul>
            ${services.map(
              (service) => html`<${ServiceLink}
                key=${service.id}
                cluster=${cluster}
                service=${service}
                selected=${route.view === 'service' && route.ref === service.name}
              />`,
            )}
          </ul>
        </section>
      `,
    )}
  </nav>`;
}

const ServiceLink = memo(({ cluster, service, selected }) => {
  const warning = severity(service.health) > 0 && service.health.message;
  return html`<li>
    <a
      href=${`#/service/${encodeURIComponent(service.name)}`}
      aria-current=${selected ? 'page' : undefined}
      title=${warning || service.name}
      style=${{ '--hue': cluster.hues.get(service.id) }}
      onMouseEnter=${() => highlightTasks(service.id)}
      onMouseLeave=${() => highlightTasks()}
    >
      <i class="swatch"></i>
      <span class="name">${shortName(service.name, service.stack)}</span>
      ${service.update?.state === 'updating' && html`<span class="updating" role="img" aria-label="Updating">↻</span>`}
      <span class=${`count ${healthClass(service.health)}`}>${taskCount(service)}</span>
    </a>
  </li>`;
});

/** Highlights a service's tasks by dimming all others. A single CSS rule keeps this fast in large clusters. */
function highlightTasks(service) {
  const sheet = document.adoptedStyleSheets[0] ?? new CSSStyleSheet();
  document.adoptedStyleSheets = [sheet];
  sheet.replaceSync(service ? `.tasks a:not([data-service="${CSS.escape(service)}"]) { opacity: .25 }` : '');
}
