import { ApiError, follow, list, ping, sleep, whoami } from './api.js';
import { applyChange, buildCluster } from './model.js';

const INITIAL_BACKOFF_MS = 250;
const MAX_BACKOFF_MS = 4000;
/** Minimum delay between renders. Rendering is expensive, and a few updates per second are enough. */
const MIN_RENDER_DELAY_MS = 120;
/**
 * The delay between renders is at least this multiple of the last render time, to limit CPU usage in large
 * clusters.
 */
const RENDER_DELAY_FACTOR = 5;
/** How long the status shows "Reconnected" after the connection is restored. */
const RECONNECTED_NOTICE_MS = 10_000;
const RETAINED_EVENTS = 500;

/**
 * Keeps a local copy of the cluster state in sync through the watch API, and calls `render` when it changes.
 * `connection.state` is one of connecting, connected, disconnected, and signed-out.
 */
export class Feed {
  cluster = buildCluster({});
  events = [];
  /** The signed-in user, which is set before the cluster is. */
  identity;
  connection = { state: 'connecting', since: Date.now() };
  #revision = 0;
  /** The last time at which the local state was known to be current. */
  #lastSyncedAt = Date.now();
  #backoff = INITIAL_BACKOFF_MS;
  #renderDelay = MIN_RENDER_DELAY_MS;
  #renderScheduled = false;
  #render;
  /** The IDs of the services whose tasks could not be fetched, each of which has one retry pending. */
  #retryingServices = new Set();

  constructor(render) {
    this.#render = render;
    this.#load();
  }

  async #load() {
    try {
      const kinds = ['node', 'service', 'stack', 'task'];
      const [identity, ...lists] = await Promise.all([whoami(), ...['/nodes', '/services', '/stacks', '/tasks'].map(list)]);
      this.identity = identity;
      this.cluster = buildCluster(Object.fromEntries(kinds.map((kind, i) => [kind, lists[i].data])));
      // Watch from the oldest revision. Replaying changes that a newer list already contains is harmless.
      this.#revision = Math.min(...lists.map((each) => each.revision));
      this.#watch();
    } catch (error) {
      this.#handleDisconnect(error, () => this.#load());
    }
  }

  #watch() {
    const watchPath = () => {
      if (this.connection.state === 'connected') this.#setConnection({ state: 'connecting', since: Date.now() });
      return `/watch?objects=true&after=${this.#revision}`;
    };
    const handlers = {
      open: () => {
        this.#lastSyncedAt = Date.now();
        this.#backoff = INITIAL_BACKOFF_MS;
        const reconnected = this.connection.state === 'disconnected';
        this.#setConnection({ state: 'connected', since: Date.now(), reconnected });
        if (reconnected) setTimeout(() => this.connection.reconnected && this.#setConnection({ ...this.connection, reconnected: false }), RECONNECTED_NOTICE_MS);
      },
      objects: (changes, id) => {
        for (const change of changes) {
          if (this.#isSpecChange(change)) this.#refreshUpToDate(change.id);
          applyChange(this.cluster, change);
        }
        this.#advance(id);
      },
      change: (event, id) => {
        this.events.push(event);
        if (this.events.length > 2 * RETAINED_EVENTS) this.events = this.events.slice(-RETAINED_EVENTS);
        this.#advance(id);
      },
      ping: () => (this.#lastSyncedAt = Date.now()),
      compacted: () => (this.#revision = 0),
      error: () => this.#handleDisconnect(new Error('the event stream was interrupted'), () => this.#resume()),
    };
    follow(watchPath, handlers);
  }

  /** Resumes the watch, or reloads all lists if the last seen revision has been compacted. */
  #resume() {
    if (this.#revision === 0) this.#load();
    else this.#watch();
  }

  #advance(id) {
    this.#lastSyncedAt = Date.now();
    if (id) this.#revision = Number(id);
    this.scheduleRender();
  }

  #isSpecChange({ kind, op, id, fields }) {
    const cached = kind === 'service' && op === 'updated' && this.cluster.services.get(id);
    return cached && 'revision' in fields && cached.revision !== fields.revision;
  }

  /**
   * Refetches the `upToDate` flags of a service's tasks after its spec changes. The watch does not report them
   * because the tasks themselves are not modified.
   */
  async #refreshUpToDate(id) {
    try {
      const { data } = await list(`/services/${id}/tasks`);
      for (const { id: task, upToDate } of data) {
        applyChange(this.cluster, { op: 'updated', kind: 'task', id: task, fields: { upToDate } });
      }
      this.scheduleRender();
    } catch (error) {
      // The watch reports a deleted service and an expired session.
      if (error.status < 500 || this.#retryingServices.has(id)) return;
      this.#retryingServices.add(id);
      await sleep(MAX_BACKOFF_MS);
      this.#retryingServices.delete(id);
      this.#refreshUpToDate(id);
    }
  }

  async #handleDisconnect(error, retry) {
    const signedOut = error instanceof ApiError && error.status === 401;
    if (signedOut) return this.#setConnection({ state: 'signed-out', message: error.message });
    if (this.connection.state !== 'disconnected') this.#setConnection({ state: 'disconnected', since: this.#lastSyncedAt, message: error.message });
    await sleep(this.#backoff);
    this.#backoff = Math.min(2 * this.#backoff, MAX_BACKOFF_MS);
    // A WebSocket does not expose why it failed to connect, so send a regular request to get the error.
    try {
      await ping();
      retry();
    } catch (pingError) {
      this.#handleDisconnect(pingError, retry);
    }
  }

  #setConnection(connection) {
    this.connection = connection;
    this.scheduleRender();
  }

  /** Schedules a render. Changes that arrive in the meantime are batched into it. */
  scheduleRender() {
    if (this.#renderScheduled) return;
    this.#renderScheduled = true;
    setTimeout(
      () =>
        requestAnimationFrame(() => {
          const start = performance.now();
          this.#renderScheduled = false;
          this.#render();
          // This callback runs after the browser has painted the frame.
          setTimeout(() => (this.#renderDelay = Math.max(MIN_RENDER_DELAY_MS, RENDER_DELAY_FACTOR * (performance.now() - start))));
        }),
      this.#renderDelay,
    );
  }
}
