import { get, path, post, PREFIX, sleep } from './api.js';
import { Component, html } from './preact.js';
import { Screen, styleRuns } from './screen.js';

const DELAY_MS = 200;
/** Maximum size of a WebSocket message. The manager rejects larger messages. */
const MAX_MESSAGE_BYTES = 16_000;

const CURSOR_KEYS = { ArrowUp: 'A', ArrowDown: 'B', ArrowRight: 'C', ArrowLeft: 'D', Home: 'H', End: 'F' };
const TILDE_KEYS = { Insert: 2, Delete: 3, PageUp: 5, PageDown: 6, F5: 15, F6: 17, F7: 18, F8: 19, F9: 20, F10: 21, F11: 23, F12: 24 };
const FIXED_KEYS = { Enter: '\r', Backspace: '\x7f', Tab: '\t', Escape: '\x1b', F1: '\x1bOP', F2: '\x1bOQ', F3: '\x1bOR', F4: '\x1bOS' };

/**
 * Returns the sequence to send for a key press. Returns undefined for text input, which is handled by the
 * input event, and for browser shortcuts.
 */
export function encodeKey({ key, ctrlKey, altKey, metaKey, shiftKey }, applicationCursor) {
  if (metaKey || (key === 'Tab' && shiftKey)) return undefined;
  const modifiers = 1 + shiftKey + 2 * altKey + 4 * ctrlKey;
  if (CURSOR_KEYS[key]) return modifiers > 1 ? `\x1b[1;${modifiers}${CURSOR_KEYS[key]}` : `\x1b${applicationCursor ? 'O' : '['}${CURSOR_KEYS[key]}`;
  if (TILDE_KEYS[key]) return `\x1b[${TILDE_KEYS[key]}${modifiers > 1 ? `;${modifiers}` : ''}~`;
  if (FIXED_KEYS[key]) return (altKey ? '\x1b' : '') + FIXED_KEYS[key];
  if (ctrlKey && !altKey && !shiftKey && /^[a-z@[\\\]^_ ]$/.test(key)) return String.fromCharCode(key.toUpperCase().charCodeAt(0) & 31);
  // Many keyboard layouts use Alt to type characters such as @, |, and brackets, so it acts as Meta only for
  // these keys.
  return altKey && !ctrlKey && /^[a-z0-9.]$/i.test(key) ? `\x1b${key}` : undefined;
}

/** An interactive shell in a task's container. */
export class Terminal extends Component {
  #socket;
  #execPath;
  #rendered = [];
  #droppedRows = 0;
  #renderScheduled = false;
  #bindRef = (name) => (element) => element && (this[name] = element);

  componentDidMount() {
    const { columns, rows } = this.#size();
    this.screen = new Screen(columns, rows, (data) => this.#send(data));
    this.resizeObserver = new ResizeObserver(() => this.#fit());
    this.resizeObserver.observe(this.frame);
    this.input.focus();
    this.#connect();
  }

  componentWillUnmount() {
    this.unmounted = true;
    this.resizeObserver.disconnect();
    this.#socket?.close();
  }

  shouldComponentUpdate(_, next) {
    return next.exitMessage !== this.state.exitMessage;
  }

  async #connect() {
    const basePath = path`/tasks/${this.props.task}/exec`;
    try {
      const { id } = await post(basePath, { command: ['sh'], input: true, terminal: true, user: '', directory: '', environment: [] });
      this.#execPath = `${basePath}/${id}`;
    } catch (error) {
      return this.setState({ exitMessage: error.message });
    }
    if (this.unmounted) return;
    const { columns, rows } = this.screen;
    const socket = new WebSocket(`${PREFIX}${this.#execPath}/terminal?h=${rows.length}&w=${columns}`);
    const decoder = new TextDecoder();
    socket.binaryType = 'arraybuffer';
    // Docker Engine versions before 23 ignore the initial terminal size, so send it again.
    socket.addEventListener('message', () => this.#sendSize(), { once: true });
    socket.onmessage = ({ data }) => {
      this.screen.write(decoder.decode(data, { stream: true }));
      this.#scheduleRender();
    };
    socket.onclose = ({ reason }) => this.unmounted || this.#handleClose(reason);
    this.#socket = socket;
  }

  /** Shows why the session ended. Polls for the exit code, which the engine records shortly after the output ends. */
  async #handleClose(reason) {
    try {
      let command = await get(this.#execPath);
      for (let attempt = 0; command.running && attempt < 25; attempt++) {
        await sleep(DELAY_MS);
        command = await get(this.#execPath);
      }
      const status = command.running ? 'Connection lost' : `Shell exited with code ${command.exitCode}`;
      this.setState({ exitMessage: reason || status });
    } catch (error) {
      this.setState({ exitMessage: reason || error.message });
    }
  }

  #send(data) {
    if (this.#socket?.readyState !== WebSocket.OPEN) return;
    const bytes = new TextEncoder().encode(data);
    for (let offset = 0; offset < bytes.length; offset += MAX_MESSAGE_BYTES) this.#socket.send(bytes.subarray(offset, offset + MAX_MESSAGE_BYTES));
  }

  #size() {
    const { width, height } = this.probe.getBoundingClientRect();
    return {
      columns: Math.max(20, Math.floor((10 * (this.frame.clientWidth - 24)) / width)),
      rows: Math.max(4, Math.floor((this.frame.clientHeight - 16) / height)),
    };
  }

  #fit() {
    const { columns, rows } = this.#size();
    if (columns === this.screen.columns && rows === this.screen.rows.length) return;
    this.screen.resize(columns, rows);
    this.#scheduleRender();
    clearTimeout(this.resizeTimer);
    this.resizeTimer = setTimeout(() => this.#sendSize(), DELAY_MS);
  }

  #sendSize() {
    if (this.#socket?.readyState !== WebSocket.OPEN) return;
    const { columns, rows } = this.screen;
    post(`${this.#execPath}/resize?h=${rows.length}&w=${columns}`).catch(() => {}); // The shell may have just exited.
  }

  #scheduleRender() {
    if (this.#renderScheduled) return;
    this.#renderScheduled = true;
    requestAnimationFrame(() => {
      this.#renderScheduled = false;
      this.#renderRows();
    });
  }

  /** Replaces only the rows that changed, so that screen readers announce only those rows. */
  #renderRows() {
    const { scrollback, rows, row, column, modes, droppedRows } = this.screen;
    this.#rendered.splice(0, droppedRows - this.#droppedRows).forEach(({ line }) => line.remove());
    this.#droppedRows = droppedRows;
    const atBottom = this.frame.scrollHeight - this.frame.scrollTop - this.frame.clientHeight < 40;
    const allRows = [...scrollback, ...rows];
    const cursorRow = scrollback.length + row;
    allRows.forEach((cells, i) => {
      const cursor = i === cursorRow && modes.cursor ? column : -1;
      const rendered = this.#rendered[i];
      if (rendered?.cells === cells && rendered.cursor === cursor) return;
      const line = renderLine(cells, cursor);
      if (rendered) rendered.line.replaceWith(line);
      else this.lines.append(line);
      this.#rendered[i] = { cells, cursor, line };
    });
    this.#rendered.splice(allRows.length).forEach(({ line }) => line.remove());
    if (atBottom) this.frame.scrollTop = this.frame.scrollHeight;
  }

  #onKeyDown = (event) => {
    const isCopy = event.ctrlKey && event.key === 'c' && !getSelection().isCollapsed;
    const isPaste = event.ctrlKey && event.key === 'v';
    // Safari fires the keydown that confirms IME input after compositionend, with key code 229.
    const isComposing = event.isComposing || event.keyCode === 229;
    const data = isComposing || isCopy || isPaste ? undefined : encodeKey(event, this.screen.modes.applicationCursor);
    if (data === undefined) return;
    event.preventDefault();
    this.#send(data);
  };

  #onInput = (event) => {
    if (event.isComposing) return;
    this.#send(event.target.value.replaceAll('\n', '\r'));
    event.target.value = '';
  };

  /** Strips control characters from pasted text, so that it cannot inject keystrokes or end a bracketed paste. */
  #onPaste = (event) => {
    event.preventDefault();
    const text = event.clipboardData.getData('text').replace(/\r?\n/g, '\r').replace(/[^\t\r\P{Cc}]/gu, '');
    this.#send(this.screen.modes.bracketedPaste ? `\x1b[200~${text}\x1b[201~` : text);
  };

  render({ name }, { exitMessage }) {
    return html`<section class="terminal" aria-label=${`Terminal in ${name}`}>
      <div class="screen" ref=${this.#bindRef('frame')} onClick=${() => getSelection().isCollapsed && this.input.focus({ preventScroll: true })}>
        <div role="log" aria-label="Terminal output" ref=${this.#bindRef('lines')}></div>
        <span class="probe" aria-hidden="true" ref=${this.#bindRef('probe')}>mmmmmmmmmm</span>
        <textarea class="sr-only" aria-label="Terminal input. Press Shift+Tab to leave the terminal." autocapitalize="off" autocomplete="off" spellcheck=${false}
          ref=${this.#bindRef('input')} onKeyDown=${this.#onKeyDown} onInput=${this.#onInput} onCompositionEnd=${this.#onInput} onPaste=${this.#onPaste}></textarea>
      </div>
      <p role="status" class="muted">${exitMessage ?? 'Press Shift+Tab to leave the terminal.'}</p>
    </section>`;
  }
}

function renderLine(cells, cursor) {
  const line = document.createElement('p');
  const visible = [...cells];
  if (cursor >= 0) {
    while (visible.length <= cursor) visible.push({ text: ' ', style: {} });
    visible[cursor] = { text: visible[cursor].text, style: { ...visible[cursor].style, cursor: true } };
  }
  for (const [text, style] of styleRuns(visible)) line.append(renderSpan(text, style));
  return line;
}

function renderSpan(text, { foreground, background, ...flags }) {
  const span = document.createElement('span');
  span.textContent = text;
  span.className = Object.keys(flags).join(' ');
  const toCss = (color) => (typeof color === 'number' ? `var(--c${color})` : color);
  const [textColor, fillColor] = flags.inverse ? [background ?? 'var(--card)', foreground ?? 'var(--text)'] : [foreground, background];
  if (textColor !== undefined) span.style.color = toCss(textColor);
  if (fillColor !== undefined) span.style.backgroundColor = toCss(fillColor);
  return span;
}
