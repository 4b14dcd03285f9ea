// Unit tests for the dashboard's JavaScript modules. DashboardIT runs this file in the browser as the body of
// an async function, and then reads `failures`.
const { applyChange, buildCluster, hue, lastFailure, statusClass, tasksOf } = await import('/dashboard/model.js');
const { mergeEvents } = await import('/dashboard/events.js');
const { buildLanes } = await import('/dashboard/rollout.js');
const { formatAge, formatBytes, formatNanos, formatQuota, shortImage, shortName } = await import('/dashboard/format.js');
const { command } = await import('/dashboard/actions.js');
const { follow, get, parseEvents, path } = await import('/dashboard/api.js');
const { findLocalReferences } = await import('/dashboard/apply.js');
const { diffLabels, nodeRef } = await import('/dashboard/node-actions.js');
const { toBase64 } = await import('/dashboard/payloads.js');
const { snapshotChoices } = await import('/dashboard/restore.js');
const { selectRows } = await import('/dashboard/table.js');
const { html, render } = await import('/dashboard/preact.js');
const { UsageCharts } = await import('/dashboard/usage.js');

const failures = [];
const assertEqual = (description, actual, expected) => {
  if (JSON.stringify(actual) !== JSON.stringify(expected)) {
    failures.push(`${description}: got ${JSON.stringify(actual)}, but expected ${JSON.stringify(expected)}`);
  }
};

assertEqual('pushed image', shortImage(`skep.invalid/web:amd64-${'0123456789abcdef'.repeat(4)}`), 'skep.invalid/web:amd64-0123456789ab');
assertEqual('pinned image', shortImage(`web:1@sha256:${'a'.repeat(64)}`), 'web:1');
assertEqual('binary content', toBase64(Uint8Array.of(0, 255, 128, 10)), 'AP+ACg==');

const snapshot = (id, fields) => ({ id, target: 'db', cluster: 'c', instance: 'new', complete: true, consistent: true, ...fields });
const snapshots = [
  snapshot('1', { cluster: 'other' }),
  snapshot('2', { instance: 'old' }),
  snapshot('3', { complete: false, consistent: false }),
  snapshot('4'),
  snapshot('5', { target: 'files', instance: 'other' }),
];
assertEqual('snapshot choices', snapshotChoices(snapshots, 'db').map(({ id, notes }) => [id, ...notes]), [
  ['4'],
  ['3', 'incomplete', 'not consistent'],
  ['2', 'before the volume was replaced'],
  ['1', 'different cluster'],
]);

assertEqual('a quota shows only the limited amounts', formatQuota({
  used: { tasks: 3, nanoCpus: 5e8, memoryBytes: 1024, storedBytes: 0 },
  limit: { tasks: 50, nanoCpus: 2e9, memoryBytes: 0, storedBytes: 32 << 20 },
}), '3 of 50 tasks, 0.5 of 2 CPUs, 0 B of 32 MiB stored');

const task = (id, overrides) => ({ id, name: `web.${id}`, serviceId: 's', nodeId: 'n1', state: 'running', desired: 'running', createdAt: '2026-01-01T00:00:00Z', ...overrides });
const service = { id: 's', name: 'web', mode: 'replicated', desired: 2 };
const nodes = [{ id: 'n1', state: 'ready' }, { id: 'n2', state: 'ready' }];
const cluster = buildCluster({ node: nodes, service: [service], task: [task('1'), task('2')] });
const taskIdsOn = (node) => tasksOf(cluster.tasksByNode, node, false).map((each) => each.id);

applyChange(cluster, { op: 'updated', kind: 'task', id: '2', fields: { nodeId: 'n2' } });
assertEqual('a reassigned task is listed only on its new node', [taskIdsOn('n1'), taskIdsOn('n2')], [['1'], ['2']]);
applyChange(cluster, { op: 'updated', kind: 'service', id: 's', fields: { running: 1 } });
assertEqual('takes task counts from the watch', cluster.services.get('s'), { ...service, running: 1 });
applyChange(cluster, { op: 'created', kind: 'task', id: '3', fields: task('3', { state: 'pending' }) });
applyChange(cluster, { op: 'created', kind: 'task', id: '3', fields: task('3', { state: 'pending' }) });
applyChange(cluster, { op: 'deleted', kind: 'task', id: '1', fields: {} });
applyChange(cluster, { op: 'deleted', kind: 'task', id: '1', fields: {} });
applyChange(cluster, { op: 'updated', kind: 'task', id: '1', fields: { state: 'running' } });
assertEqual('duplicate changes are idempotent', taskIdsOn('n1'), ['3']);
assertEqual('maps task states to CSS classes', [task('4', { desired: 'shutdown' }), task('5', { state: 'failed' }), task('6', { state: 'preparing' })].map(statusClass), ['stopping', 'error', 'pending']);
const failedAt = (id, since, state) => task(id, { state, error: 'exit 1', since: `2026-01-01T00:00:${since}Z` });
assertEqual('finds the most recent failure', lastFailure([failedAt('1', '10', 'failed'), failedAt('2', '10.5', 'shutdown'), task('3')]).id, '2');
assertEqual('never colors a service red or amber', Array.from({ length: 500 }, (_, i) => hue(i)).filter((each) => each < 110 || each > 315), []);

const columns = [{ text: (row) => row.name }, { sortKey: (row) => row.size }];
const rows = [{ name: 'node-10', size: 9 }, { name: 'node-2', size: 10 }, { name: 'Db', size: 9 }];
const select = (query, index, descending) => selectRows(rows, columns, query, { index, descending }).map((row) => row.name);
assertEqual('sorts names in natural order', select('', 0, false), ['Db', 'node-2', 'node-10']);
assertEqual('sorts numbers by value, and ties by name', select('', 1, true), ['node-2', 'Db', 'node-10']);
assertEqual('a row must match every word of the search', select(' 10 NODE ', 0, false), ['node-10']);

const editLabels = (...entries) => diffLabels({ a: '1', b: '2', c: '3' }, entries.map(([key, value]) => ({ key, value })));
assertEqual('sends only the labels that changed', editLabels(['a', '1'], ['b', '9'], ['d', ''], ['', '']).change, { labelsAdd: { b: '9', d: '' }, labelsRemove: ['c'] });
assertEqual('rejects duplicate and missing label keys', [editLabels(['a', '1'], ['a', '2']), editLabels(['', '1']), editLabels(['a', '1'])].map((each) => Boolean(each.problem)), [true, true, false]);

const realFetch = globalThis.fetch;
const responses = [new Response(new ReadableStream({ start: (body) => body.error(new Error('connection reset')) })), Response.json(['all'])];
globalThis.fetch = async (url, options) => (url.endsWith('/broken') ? responses.shift() : realFetch(url, options));
assertEqual('retries a GET request if the response is truncated', await get('/broken'), ['all']);
globalThis.fetch = realFetch;

const realSetTimeout = globalThis.setTimeout;
const usageRequest = Promise.withResolvers();
globalThis.fetch = (url, options) => (url.endsWith('/tasks/slow/usage') ? new Promise(usageRequest.resolve) : realFetch(url, options));
const container = document.createElement('div');
render(html`<${UsageCharts} task="slow" />`, container);
const respond = await usageRequest.promise;
globalThis.fetch = realFetch;
render(null, container);
const delays = [];
globalThis.setTimeout = (action, delay) => delays.push(delay);
// The response is handled in microtasks, so no other code can set a timer in the meantime.
respond({ ok: true, headers: new Headers(), text: async () => '{"samples": []}' });
for (let microtask = 0; microtask < 100; microtask++) await undefined;
globalThis.setTimeout = realSetTimeout;
assertEqual('stops polling if the view is closed during a request', delays, []);

const event = (revision, count = 1) => ({ revision, count, id: 'a', summary: 'TaskAssigned' });
assertEqual('merging events removes duplicates and repeats', mergeEvents([event(1), event(2)], [event(2), event(3), event(4, 2)]).map((each) => each.revision), [1, 2, 3]);

const now = Date.parse('2026-01-01T00:01:40Z');
const lanes = buildLanes(
  [task('1', { name: 'web.1', state: 'shutdown', since: '2026-01-01T00:00:50Z' }), task('2', { name: 'web.1', createdAt: '2026-01-01T00:00:50Z' })],
  { startedAt: '2026-01-01T00:00:00Z' },
  now,
);
assertEqual('a lane shows the old task followed by its replacement', lanes.map((lane) => lane.bars.map((bar) => [bar.start.toFixed(1), bar.end.toFixed(1)])), [[['0.1', '0.5'], ['0.5', '1.0']]]);

assertEqual('formats ages', [formatAge('2026-01-01T00:00:00Z', now), formatAge('2025-12-30T00:00:00Z', now)], ['1m', '2d']);
assertEqual('formats byte sizes', [formatBytes(0), formatBytes(1536), formatBytes(8 * 2 ** 30)], ['0 B', '1.5 KiB', '8.0 GiB']);
assertEqual('formats durations', [0, 5e8, 1.5e9, 90e9, 3600e9].map(formatNanos), ['0s', '500ms', '1.5s', '1m30s', '1h']);
assertEqual('shortens task names', [shortName('shop_web.3', 'shop'), shortName('web.3', ''), shortName('agent.7g2sa37avxml8zocalhmsfcyx', '')], ['web.3', 'web.3', 'agent']);
assertEqual('quotes command arguments for the shell', command('service', 'scale', "it's=1"), "skep service scale 'it'\\''s=1'");
assertEqual('URL-encodes path segments', path`/stacks/${'a/b?'}/tasks`, '/stacks/a%2Fb%3F/tasks');

const lines = ['image: a:${TAG}', 'command: echo $$HOME ./run', '- ./data:/data', '# $OLD', "volumes: ['~/a:/a', b:/b]", '- /srv:/srv', 'source: ../x', 'image: $TAG', '- type: bind', '  source: data', '- {type: bind, source: data}', '- type: volume', '  source: data', '- type: bind', '  source: /data'];
assertEqual('finds variables and relative paths in a Compose file', findLocalReferences(lines.join('\n'), '').map((each) => each.line), [1, 3, 5, 7, 8, 10, 11]);
const hosts = buildCluster({ node: [{ id: 'n1', hostname: 'a' }, { id: 'n2', hostname: 'a' }, { id: 'n3', hostname: 'b' }] });
assertEqual('identifies nodes by ID if their hostname is not unique', [...hosts.nodes.values()].map((node) => nodeRef(node, hosts)), ['n1', 'n2', 'b']);

assertEqual('parses server-sent events', parseEvents(':\n\nevent: a\ndata: {"b: c": 1}\n\nid: 7\nevent: b\ndata: []\n\n'), [{ event: 'a', data: '{"b: c": 1}' }, { id: '7', event: 'b', data: '[]' }]);

const RealWebSocket = WebSocket;
const opened = [];
globalThis.WebSocket = class {
  static CONNECTING = 0;
  isOpen = true;
  constructor(url) {
    this.url = url;
    opened.push(this);
  }
  close() {
    this.isOpen = false;
  }
};
const setVisible = (visible) => {
  Object.defineProperty(document, 'hidden', { configurable: true, value: !visible });
  document.dispatchEvent(new Event('visibilitychange'));
};
const openStreams = () => opened.filter((stream) => stream.isOpen && stream.url.includes('mark=')).map((stream) => stream.url.at(-1));
let mark = 1;
const unsubscribe = follow(() => `/watch?mark=${mark++}`, {});
assertEqual('opens a stream while the page is visible', openStreams(), ['1']);
setVisible(false);
assertEqual('closes the stream when the page is hidden', openStreams(), []);
setVisible(true);
assertEqual('reopens the stream when the page becomes visible', openStreams(), ['2']);
unsubscribe();
setVisible(false);
setVisible(true);
assertEqual('does not reopen a stream after unsubscribing', openStreams(), []);
await new Promise((error) => follow(() => '/watch?mark=3', { error }, 50));
assertEqual('closes the stream after the idle timeout', openStreams(), []);
// Restore the real WebSocket and let the dashboard reconnect.
setVisible(false);
globalThis.WebSocket = RealWebSocket;
delete document.hidden;
document.dispatchEvent(new Event('visibilitychange'));
