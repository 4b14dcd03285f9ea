// The configuration of a service, grouped by topic. The input is a service spec in Docker Swarm's JSON format.

import { get, path } from './api.js';
import { ErrorMessage, shellQuote } from './actions.js';
import { hostPrefix, labelTexts, Link, Outline, Properties, useRequest } from './components.js';
import { formatBytes, formatNanos, pluralize } from './format.js';
import { html } from './preact.js';

export function Configuration({ service }) {
  const { value, error } = useRequest(() => get(path`/services/${service.id}`), service.version);
  if (error) return html`<${ErrorMessage} error=${error} />`;
  if (!value) return null;
  const spec = value.swarm.Spec;
  const task = spec.TaskTemplate;
  return html`<section class="configuration" aria-label="Configuration">
    <header><h2>Configuration</h2></header>
    <div class="groups">
      <${Group} title="Container" entries=${container(task.ContainerSpec, spec)} empty="Image defaults" />
      <${Group} title="Placement" entries=${placement(task.Placement)} empty="Any node" />
      <${Group} title="Resources" entries=${resources(task.Resources)} empty="No reservations or limits" />
      <${Group} title="Networks and ports" entries=${networking(spec, service.ports, value.addresses)} />
      <${Group} title="Mounts" entries=${(task.ContainerSpec.Mounts ?? []).map(mount)} />
      <${Group} title="Secrets and configs" entries=${files(task.ContainerSpec)} />
      <${Group} title="Health check" entries=${healthCheck(task.ContainerSpec.Healthcheck)} empty="Defined by the image, if any" />
      <${Group} title="Restart policy" entries=${restartPolicy(task.RestartPolicy)} />
      ${spec.UpdateConfig && html`<${Group} title="Update policy" entries=${updatePolicy(spec.UpdateConfig)} />`}
      ${spec.RollbackConfig && html`<${Group} title="Rollback policy" entries=${updatePolicy(spec.RollbackConfig)} />`}
      ${value.imageUpdates && html`<${Group} title="Image updates" entries=${[['Policy', value.imageUpdates]]} />`}
      ${value.budget && html`<${Group} title="Disruption budget" entries=${[['Max unavailable', value.budget.maxUnavailable], ['Group', value.budget.group]]} />`}
    </div>
    <details><summary>Full service spec</summary><${Outline} value=${spec} /></details>
  </section>`;
}

/** Lists the entries that have a value. */
function Group({ title, entries, empty = 'None' }) {
  const present = entries.filter(([, value]) => value);
  return html`<section class="panel" aria-label=${title}>
    <h3>${title}</h3>
    ${present.length > 0 ? html`<${Properties} entries=${present} />` : html`<p class="muted">${empty}</p>`}
  </section>`;
}

const codeLines = (lines = []) => lines.length > 0 && lines.map((line) => html`<code class="line">${line}</code>`);
const commandLine = (args = []) => args.length > 0 && html`<code>${args.map(shellQuote).join(' ')}</code>`;
const duration = (nanos) => nanos !== undefined && formatNanos(nanos);
const annotation = (...parts) => parts.some(Boolean) && html` <span class="muted">${parts.filter(Boolean).join(', ')}</span>`;

/** Environment variables often contain credentials, so they are hidden until the user expands them. */
const environment = (variables = []) =>
  variables.length > 0 && html`<details><summary>${pluralize(variables.length, 'variable')}</summary>${codeLines(variables)}</details>`;

const container = (each, spec) => [
  ['Entrypoint', commandLine(each.Command)],
  ['Command', commandLine(each.Args)],
  ['Environment', environment(each.Env)],
  ['User', each.User],
  ['Directory', each.Dir],
  ['Hostname', each.Hostname],
  ['Root filesystem', each.ReadOnly && 'read-only'],
  ['Capabilities', [...(each.CapabilityAdd ?? []).map((name) => `+${name}`), ...(each.CapabilityDrop ?? []).map((name) => `−${name}`)].join(' ')],
  ['Readiness check', commandLine(each.Readiness?.test.slice(1))],
  ...(each.PostStart ?? []).map((hook, index) => [`Post-start hook ${index + 1}`, commandLine(hook.command)]),
  ...(each.PreStop ?? []).map((hook, index) => [`Pre-stop hook ${index + 1}`, commandLine(hook.command)]),
  ['Stop signal', each.StopSignal],
  ['Stop timeout', duration(each.StopGracePeriod)],
  ['Log driver', spec.TaskTemplate.LogDriver?.Name],
  ['Labels', codeLines(labelTexts(each.Labels ?? {}))],
  ['Service labels', codeLines(labelTexts(spec.Labels ?? {}))],
];

const placementRule = ({ Expression, Service, Per, Weight }) =>
  [Expression ?? Service, Per && `per ${Per}`, Weight && `(weight ${Weight})`].filter(Boolean).join(' ');

const placement = ({ Constraints, Require, Prefer = [], With = [], Apart = [], Dedicated, Preferences = [], MaxReplicas, Platforms = [] }) => [
  ['Constraints', codeLines(Constraints)],
  ['Requires', codeLines(Require)],
  ['Prefers', codeLines(Prefer.map(placementRule))],
  ['With', codeLines(With.map(placementRule))],
  ['Apart from', codeLines(Apart.map(placementRule))],
  ['Dedicated nodes', Dedicated],
  ['Spread over', codeLines(Preferences.map((each) => each.Spread.SpreadDescriptor))],
  ['Tasks per node', MaxReplicas && `at most ${MaxReplicas}`],
  ['Platforms', Platforms.map((each) => `${each.OS}/${each.Architecture}`).join(', ')],
];

const amount = ({ NanoCPUs, MemoryBytes, Pids, GenericResources = [] }) =>
  [
    NanoCPUs && pluralize(NanoCPUs / 1e9, 'CPU'),
    MemoryBytes && formatBytes(MemoryBytes),
    Pids && pluralize(Pids, 'process', 'processes'),
    ...GenericResources.map(({ DiscreteResourceSpec: each }) => `${each.Kind}=${each.Value}`),
  ].filter(Boolean).join(', ');

const resources = ({ Reservations = {}, Limits = {} }) => [['Reservations', amount(Reservations)], ['Limits', amount(Limits)]];

function networking(spec, ports, addresses) {
  const network = ({ Target, Aliases = [] }) => {
    const address = addresses.find((each) => each.networkId === Target || each.network === Target);
    return ['Network', html`<${Link} kind="network" name=${address?.network ?? Target} />${annotation(address?.address, ...Aliases.map((alias) => `alias ${alias}`))}`];
  };
  const port = (each) => ['Port', html`<code>${hostPrefix(each)}${each.published || '…'} → ${each.target}/${each.protocol}</code>${annotation(each.mode, each.preserveClientIp && 'preserves client IP')}`];
  return [...(spec.TaskTemplate.Networks ?? []).map(network), ...ports.map(port), ['Endpoint mode', spec.EndpointSpec.Mode]];
}

const MOUNT_TYPES = { volume: 'Volume', bind: 'Bind mount' };

function mount({ Type, Source, Target, ReadOnly }) {
  const source = Type === 'volume' ? html`<${Link} kind="volume" name=${Source} />` : html`<code>${Source}</code>`;
  return [MOUNT_TYPES[Type] ?? Type, html`${Source && html`${source} → `}<code>${Target}</code>${annotation(ReadOnly && 'read-only')}`];
}

function files({ Secrets = [], Configs = [] }) {
  const file = (kind, name, directory, { Name }) => html`<${Link} kind=${kind} name=${name} /> → <code>${Name.startsWith('/') ? Name : directory + Name}</code>`;
  return [
    ...Secrets.map((each) => ['Secret', file('secret', each.SecretName, '/run/secrets/', each.File)]),
    ...Configs.map((each) => ['Config', file('config', each.ConfigName, '/', each.File)]),
  ];
}

function healthCheck({ Test: [type, ...args] = [], Interval, Timeout, Retries, StartPeriod, StartInterval } = {}) {
  if (type === 'NONE') return [['Test', 'disabled']];
  return [
    ['Test', type === 'CMD-SHELL' ? codeLines(args) : commandLine(args)],
    ['Interval', duration(Interval)],
    ['Timeout', duration(Timeout)],
    ['Retries', Retries],
    ['Start period', duration(StartPeriod)],
    ['Start interval', duration(StartInterval)],
  ];
}

const restartPolicy = ({ Condition, Delay, MaxAttempts, Window }) => [
  ['Condition', Condition],
  ['Delay', duration(Delay)],
  ['Attempts', MaxAttempts || 'unlimited'],
  ['Window', duration(Window)],
];

const updatePolicy = ({ Parallelism, Delay, Order, Monitor, FailureAction, MaxFailureRatio }) => [
  ['Parallelism', Parallelism || 'all at once'],
  ['Delay', duration(Delay)],
  ['Order', Order],
  ['Monitor', duration(Monitor)],
  ['On failure', FailureAction],
  ['Failure ratio', MaxFailureRatio && `at most ${MaxFailureRatio}`],
];
