import { fetchInSession, follow, path, PREFIX, sleep } from './api.js';
import { Component, html, useState } from './preact.js';
import { formatTime, shortName, stripAnsi } from './format.js';

const INITIAL_LINES = 200;
const MAX_LINES = 2000;
const RETRY_DELAY_MS = 2000;

/** Shows logs on request, because reading those of a stack or a removed object involves all nodes. */
export function LogsOnRequest({ label, ...props }) {
  const [shown, setShown] = useState(false);
  return shown ? html`<${Logs} ...${props} />` : html`<p><button onClick=${() => setShown(true)}>${label}</button></p>`;
}

/**
 * Streams or searches the logs of a task, service, or stack. For performance, lines are appended directly to the DOM, bypassing
 * Preact.
 */
export class Logs extends Component {
  #unsubscribe;
  #pending = [];
  #list;
  #flushScheduled = false;
  #latestTime = '';
  /** Lines up to this timestamp were already received before the stream reconnected. */
  #since = '';

  /** Incremented when a stream ends, so that its pending callbacks have no effect. */
  #generation = 0;
  /** The IDs of the tasks that have had lines, by task name and node. */
  #tasks = new Map();

  componentDidMount() {
    if (this.props.removed) this.#search('');
    else this.#follow();
  }

  #stop() {
    this.#generation++;
    this.#unsubscribe?.();
  }

  #clear() {
    this.#pending = [];
    this.#latestTime = '';
    this.#tasks.clear();
    this.#list.replaceChildren();
  }

  /** Sets the text that the style sheet shows in a list without lines. */
  #showWhileEmpty(text) {
    this.#list.dataset.placeholder = text;
  }

  #submit = (event) => {
    event.preventDefault();
    const query = new URLSearchParams();
    for (const [name, value] of new FormData(event.target)) {
      if (value) query.set(name, name === 'grep' ? value : new Date(value).toISOString());
    }
    this.#stop();
    this.#clear();
    if (String(query) || this.props.removed) this.#search(String(query));
    else this.#follow();
  };

  /** Reads the matching lines once, including those of archived logs. */
  async #search(query) {
    const { kind, objectId } = this.props;
    const generation = this.#generation;
    this.#showWhileEmpty('Searching…');
    const searchPath = `${path`/logs?${kind}=${objectId}`}&${query}`;
    // A browser does not reveal why a WebSocket was rejected, so an empty request checks the query first.
    const problem = await fetchInSession(`${PREFIX}${searchPath}&tail=0`)
      .then(async (response) => (response.ok ? '' : (await response.json()).message))
      .catch((error) => error.message);
    if (generation !== this.#generation) return;
    if (problem) return this.#add(problem);
    let count = 0;
    let archiveProblem = '';
    // The stream starts again when a hidden page becomes visible.
    const restart = () => {
      this.#clear();
      count = 0;
      archiveProblem = '';
      return searchPath;
    };
    this.#unsubscribe = follow(restart, {
      line: (line) => {
        count++;
        this.#add(stripAnsi(line.text), line);
      },
      missing: ({ message, archiveError }) => {
        if (archiveError) archiveProblem = message;
        this.#add(message);
      },
      error: () => {
        this.#add(`Lines received: ${count}${count >= MAX_LINES ? '. Only the last ones are shown' : ''}.`);
        // Later lines may have pushed the notice out of the list.
        if (archiveProblem) this.#add(`The result is incomplete: ${archiveProblem}`);
      },
    });
  }

  /** Opens the log stream. After a disconnect, the stream resumes from the last received line. */
  #follow() {
    const { kind, objectId } = this.props;
    const generation = this.#generation;
    this.#showWhileEmpty('Loading…');
    const streamPath = () => {
      this.#since = this.#latestTime;
      return `${path`/logs?${kind}=${objectId}&follow=true`}&${this.#since ? `since=${this.#since}&tail=${MAX_LINES}` : `tail=${INITIAL_LINES}`}`;
    };
    this.#unsubscribe = follow(streamPath, {
      open: () => this.#showWhileEmpty('Waiting for log lines…'),
      line: (line) => {
        if (line.time <= this.#since) return;
        this.#latestTime = line.time > this.#latestTime ? line.time : this.#latestTime;
        this.#add(stripAnsi(line.text), line);
      },
      missing: ({ message }) => this.#add(message),
      error: async () => {
        await sleep(RETRY_DELAY_MS);
        if (generation === this.#generation) this.#follow();
      },
    });
  }

  componentWillUnmount() {
    this.#stop();
  }

  shouldComponentUpdate() {
    return false;
  }

  /** Adds a separator before the first line of a task that has replaced another. */
  #separate({ name, node, task }) {
    const key = `${name}@${node}`;
    const earlier = this.#tasks.get(key) ?? new Set();
    if (earlier.size > 0 && !earlier.has(task)) this.#add(`${name}: new task ${task}`);
    this.#tasks.set(key, earlier.add(task));
  }

  #add(text, line) {
    if (line) this.#separate(line);
    this.#pending.push({ text, line });
    if (this.#pending.length > 2 * MAX_LINES) this.#pending.splice(0, MAX_LINES);
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    requestAnimationFrame(() => this.#flush());
  }

  #flush() {
    this.#flushScheduled = false;
    const list = this.#list;
    const atBottom = list.scrollHeight - list.scrollTop - list.clientHeight < 40;
    list.append(...this.#pending.splice(0).slice(-MAX_LINES).map((line) => this.#createRow(line)));
    while (list.childElementCount > MAX_LINES) list.firstElementChild.remove();
    if (atBottom) list.scrollTop = list.scrollHeight;
  }

  #createRow({ text, line }) {
    const row = document.createElement('p');
    if (!line) row.className = 'missing';
    else {
      if (line.stream === 'stderr') row.className = 'stderr';
      const timestamp = document.createElement('time');
      timestamp.textContent = formatTime(line.time);
      timestamp.title = `${line.time} on ${line.node}`;
      row.append(timestamp);
      if (this.props.kind !== 'task') {
        const taskName = document.createElement('b');
        taskName.textContent = shortName(line.name, this.props.stack);
        row.append(taskName);
      }
    }
    row.append(text);
    row.hidden = !this.#matches(row);
    return row;
  }

  #matches = (row) => !this.query || row.textContent.toLowerCase().includes(this.query);

  #filter = (event) => {
    this.query = event.target.value.toLowerCase();
    for (const row of this.#list.children) row.hidden = !this.#matches(row);
  };

  render() {
    return html`<section class="logs" aria-label="Logs">
      <header><h2>Logs</h2><input type="search" placeholder="Filter logs" aria-label="Filter logs" onInput=${this.#filter} /></header>
      <form class="search" onSubmit=${this.#submit}>
        <label>Pattern <input name="grep" placeholder="error|refused" /></label>
        <label>Since <input name="since" type="datetime-local" /></label>
        <label>Until <input name="until" type="datetime-local" /></label>
        <button>Search all logs</button>
      </form>
      <div class="lines" role="log" tabindex="0" aria-label="Log lines" aria-live="off" ref=${(list) => list && (this.#list = list)}></div>
    </section>`;
  }
}
