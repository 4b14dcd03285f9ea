import { compareText } from './format.js';

/**
 * Creates an empty client-side model of the cluster, which holds API objects and is updated from the watch.
 * Objects are replaced rather than mutated, so components can detect changes by identity. `changeCounts` holds
 * a counter per node that is incremented when the node or one of its tasks changes.
 * `healthChanges` is incremented when the health of any object changes.
 */
export const emptyCluster = () => ({
  nodes: new Map(),
  services: new Map(),
  stacks: new Map(),
  tasks: new Map(),
  tasksByNode: new Map(),
  tasksByService: new Map(),
  changeCounts: new Map(),
  healthChanges: 0,
  hues: new Map(),
});

const KINDS = { node: 'nodes', service: 'services', stack: 'stacks', task: 'tasks' };

/** Builds a cluster model from lists of API objects, keyed by kind. */
export function buildCluster(lists) {
  const cluster = emptyCluster();
  for (const [kind, objects] of Object.entries(lists)) {
    for (const object of objects) put(cluster, kind, object);
  }
  return cluster;
}

/** Applies one change from an `objects` event of the watch. */
export function applyChange(cluster, { op, kind, id, fields }) {
  const existing = cluster[KINDS[kind]].get(id);
  if (kind !== 'task' && (op === 'deleted' || fields.health)) cluster.healthChanges++;
  if (op === 'deleted') {
    if (existing) remove(cluster, kind, existing);
  } else if (op === 'created') {
    put(cluster, kind, fields);
  } else if (existing) {
    put(cluster, kind, { ...existing, ...fields });
  }
}

function put(cluster, kind, object) {
  const existing = cluster[KINDS[kind]].get(object.id);
  if (existing && kind === 'task' && existing.nodeId !== object.nodeId) remove(cluster, kind, existing);
  cluster[KINDS[kind]].set(object.id, object);
  if (kind === 'task') {
    indexEntry(cluster.tasksByNode, object.nodeId).set(object.id, object);
    indexEntry(cluster.tasksByService, object.serviceId).set(object.id, object);
    touch(cluster, object);
  } else {
    if (kind === 'service' && !cluster.hues.has(object.id)) {
      cluster.hues.set(object.id, hue(cluster.hues.size));
    }
    if (kind === 'node') touch(cluster, { nodeId: object.id });
  }
}

function remove(cluster, kind, object) {
  cluster[KINDS[kind]].delete(object.id);
  if (kind === 'task') {
    cluster.tasksByNode.get(object.nodeId)?.delete(object.id);
    cluster.tasksByService.get(object.serviceId)?.delete(object.id);
    touch(cluster, object);
  }
}

function indexEntry(index, key) {
  let objects = index.get(key);
  if (!objects) index.set(key, (objects = new Map()));
  return objects;
}

function touch({ changeCounts }, { nodeId }) {
  changeCounts.set(nodeId, (changeCounts.get(nodeId) ?? 0) + 1);
}

/**
 * Returns the nth hue. Hues range from green to violet, because red and amber are reserved for failures and
 * warnings. Stepping by the golden ratio keeps consecutive hues far apart.
 */
export const hue = (number) => Math.round(115 + 195 * ((0.7 + number * 0.618034) % 1));

const SEVERITIES = ['Healthy', 'Progressing', 'Degraded'];

/** Returns 0 for a healthy object, 1 for a progressing one, and 2 for a degraded one. */
export const severity = (health) => SEVERITIES.indexOf(health.state);

/** Returns the CSS class for an object's health: ok, pending, or error. */
export const healthClass = (health) => ['ok', 'pending', 'error'][severity(health)];

export const roleOf = (node) => (node.manager?.leader ? 'leader' : node.role);

const TERMINAL_STATES = new Set(['complete', 'shutdown', 'failed', 'rejected', 'remove', 'orphaned']);

export const isTerminated = (task) => TERMINAL_STATES.has(task.state);

/** Returns the state to show. Managers record a task that failed before it was asked to stop as shut down. */
export const displayState = (task) => (task.state === 'shutdown' && task.error ? 'failed' : task.state);

export const hasFailed = (task) => ['failed', 'rejected'].includes(displayState(task));

/** Returns whether a task has started but is slow to pass its first health check. */
export const awaitsHealthCheck = (task) => task.waitReason?.code === 'HealthCheckPending';

/** Returns the task that failed most recently, or undefined if none has failed. */
export const lastFailure = (tasks) =>
  tasks.filter(hasFailed).reduce((last, task) => (last && Date.parse(last.since) >= Date.parse(task.since) ? last : task), undefined);

/** Returns whether a task has been asked to stop but has not terminated yet. */
export const isStopping = (task) => !isTerminated(task) && !['running', 'ready', 'complete'].includes(task.desired);

/** Returns the CSS class for a task's status: ok, pending, stopping, error, or terminated. */
export function statusClass(task) {
  if (hasFailed(task)) return 'error';
  if (isTerminated(task)) return 'terminated';
  if (isStopping(task)) return 'stopping';
  return task.state === 'running' && task.waitReason?.code !== 'TaskNotReady' ? 'ok' : 'pending';
}

const byName = (a, b) => compareText(a.name, b.name) || a.createdAt.localeCompare(b.createdAt);

/** Returns the tasks under an index key that have not terminated, in no particular order. */
export const activeTasks = (index, key) => [...(index.get(key)?.values() ?? [])].filter((task) => !isTerminated(task));

/** Returns the tasks under an index key, sorted by name and creation time. */
export function tasksOf(index, key, includeTerminated) {
  return [...(index.get(key)?.values() ?? [])].filter((task) => includeTerminated || !isTerminated(task)).sort(byName);
}

/** Returns the total CPU and memory reservations of the given tasks. */
export function totalReservations(cluster, tasks) {
  const sum = (field) => tasks.reduce((total, task) => total + (cluster.services.get(task.serviceId)?.[field] ?? 0), 0);
  return { nanoCpus: sum('reservedNanoCpus'), memoryBytes: sum('reservedMemoryBytes') };
}

/** Groups services by stack. Services that do not belong to a stack are listed last. */
export function groupByStack(cluster) {
  const services = [...cluster.services.values()].sort((a, b) => a.name.localeCompare(b.name));
  const stacks = Map.groupBy(services, (service) => service.stack);
  return [...stacks].sort(([a], [b]) => (a === '') - (b === '') || a.localeCompare(b));
}

/** Returns 'idle' or 'done' for a job or migration that needs no tasks at the moment, and otherwise undefined. */
export function idleState(service) {
  if (service.mode === 'triggered-job' && service.running === 0) return 'idle';
  return service.health.reason === 'Completed' ? 'done' : undefined;
}

/** Formats the running and desired tasks of a service or stack, such as 2/3. */
export const taskCount = (row) => idleState(row) ?? `${row.running}/${row.desired}`;
