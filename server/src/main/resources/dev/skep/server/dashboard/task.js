import { command } from './actions.js';
import { Timeline } from './events.js';
import { manages } from './identity.js';
import { Logs, LogsOnRequest } from './logs.js';
import { Failure } from './failure.js';
import { awaitsHealthCheck, displayState, hasFailed, isTerminated } from './model.js';
import { Age, Image, Link, NotFound, Ports, Properties, statusMessage, TaskState } from './components.js';
import { html, useState } from './preact.js';
import { UsageCharts } from './usage.js';
import { shortName } from './format.js';

/**
 * Returns the terminal component, or undefined while it is closed, and a toggle. The module is loaded on first
 * use.
 */
function useTerminal() {
  const [Terminal, setTerminal] = useState();
  return [Terminal, async () => {
    const component = Terminal ? undefined : (await import('./terminal.js')).Terminal;
    setTerminal(() => component);
  }];
}

export function TaskView({ feed, cluster, name }) {
  const task = cluster.tasks.get(name);
  const [Terminal, toggle] = useTerminal();
  if (!task) return html`<${NotFound} resource="Task" />
    <${LogsOnRequest} key=${name} label="Show archived logs" kind="task" objectId=${name} removed />`;
  return html`
    <div class="title">
      <h1>${shortName(task.name)} <${TaskState} task=${task} /></h1>
      ${task.state === 'running' && manages(feed.identity, task.stack) && html`<p class="buttons">
        <span class="command"><code>${command('exec', '-it', task.name, 'sh')}</code></span>
        <button aria-expanded=${Boolean(Terminal)} onClick=${toggle}>${Terminal ? 'Close terminal' : 'Open terminal'}</button>
      </p>`}
    </div>
    ${Terminal && html`<${Terminal} task=${task.id} name=${shortName(task.name)} />`}
    ${hasFailed(task) && html`<${Failure} title="Failure" task=${task} />`}
    ${awaitsHealthCheck(task) && html`<${Failure} title="Pending health check" task=${task} />`}
    ${!hasFailed(task) && !awaitsHealthCheck(task) && statusMessage(task) && html`<p class=${task.waitingOn || task.error ? 'warning' : 'muted'}>${statusMessage(task)}</p>`}
    <${Properties} entries=${[
      ['Stack', task.stack && html`<${Link} kind="stack" name=${task.stack} />`],
      ['Service', html`<a href=${`#/service/${encodeURIComponent(task.service)}`}>${task.service}</a>`],
      ['Node', task.node && html`<a href=${`#/node/${task.nodeId}`}>${task.node}</a>`],
      ['State', html`${displayState(task)} for <${Age} time=${task.since} />`],
      ['Desired state', task.desired],
      ['Image', html`<${Image} name=${task.image} />`],
      ['Revision', task.upToDate ? 'current' : 'outdated'],
      ['Exit code', isTerminated(task) && task.containerId && String(task.exitCode)],
      ['Ports', task.ports.length > 0 && html`<${Ports} ports=${task.ports} />`],
      ['Container', task.containerId && html`<code>${task.containerId.slice(0, 12)}</code>`],
      ['ID', html`<code>${task.id}</code>`],
    ]} />
    <${UsageCharts} task=${task.id} />
    <${Logs} kind="task" objectId=${task.id} />
    <${Timeline} feed=${feed} kind="task" objectRef=${task.id} />
  `;
}
