import { follow, path, sleep } from './api.js';
import { Component, html } from './preact.js';
import { formatTime, shortName, stripAnsi } from './format.js';

const INITIAL_LINES = 200;
const MAX_LINES = 2000;
const RETRY_DELAY_MS = 2000;

/**
 * Streams the logs of a task or service. For performance, lines are appended directly to the DOM, bypassing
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

  componentDidMount() {
    this.#follow();
  }

  /** Opens the log stream. After a disconnect, the stream resumes from the last received line. */
  #follow() {
    const { kind, objectId } = this.props;
    const streamPath = () => {
      this.#since = this.#latestTime;
      return `${path`/logs?${kind}=${objectId}&follow=true`}&${this.#since ? `since=${this.#since}&tail=${MAX_LINES}` : `tail=${INITIAL_LINES}`}`;
    };
    this.#unsubscribe = follow(streamPath, {
      line: (line) => {
        if (line.time <= this.#since) return;
        this.#latestTime = line.time > this.#latestTime ? line.time : this.#latestTime;
        this.#add(stripAnsi(line.text), line);
      },
      missing: ({ message }) => this.#add(message),
      error: async () => {
        await sleep(RETRY_DELAY_MS);
        if (this.#unsubscribe) this.#follow();
      },
    });
  }

  componentWillUnmount() {
    this.#unsubscribe();
    this.#unsubscribe = undefined;
  }

  shouldComponentUpdate() {
    return false;
  }

  #add(text, line) {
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
      <div class="lines" role="log" tabindex="0" aria-label="Log lines" aria-live="off" ref=${(list) => list && (this.#list = list)}></div>
    </section>`;
  }
}
