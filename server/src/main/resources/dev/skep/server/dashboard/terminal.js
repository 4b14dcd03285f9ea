import { get, openSocket, path, post, sleep } from './api.js';
import { Component, html } from './preact.js';
import { FitAddon } from './xterm-fit.js';
import { Terminal as Xterm } from './xterm.js';

const DELAY_MS = 200;
/** Maximum size of a WebSocket message. The manager rejects larger messages. */
const MAX_MESSAGE_BYTES = 16_000;

const DARK_MODE = matchMedia('(prefers-color-scheme: dark)');
const ANSI_COLORS = ['black', 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan', 'white'];

// xterm.js measures its elements when it opens, so its style sheet must be loaded first.
await new Promise((onload, onerror) => {
  document.head.append(Object.assign(document.createElement('link'), { rel: 'stylesheet', href: '/dashboard/xterm.css', onload, onerror }));
});

/** An interactive shell in a task's container. */
export class Terminal extends Component {
  #socket;
  #execPath;
  #frame;
  #xterm;

  componentDidMount() {
    const { fontFamily, fontSize } = getComputedStyle(this.#frame);
    const fit = new FitAddon();
    this.#xterm = new Xterm({ fontFamily, fontSize: parseFloat(fontSize), lineHeight: 1.1, minimumContrastRatio: 4.5, screenReaderMode: true });
    this.#applyTheme();
    DARK_MODE.addEventListener('change', this.#applyTheme);
    this.#xterm.loadAddon(fit);
    this.#xterm.open(this.#frame);
    fit.fit();
    this.#xterm.attachCustomKeyEventHandler((event) => !this.#isBrowserShortcut(event));
    this.#xterm.onData((text) => this.#send(new TextEncoder().encode(text)));
    this.#xterm.onBinary((bytes) => this.#send(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0))));
    this.#xterm.onResize(() => {
      clearTimeout(this.resizeTimer);
      this.resizeTimer = setTimeout(() => this.#sendSize(), DELAY_MS);
    });
    this.resizeObserver = new ResizeObserver(() => fit.fit());
    this.resizeObserver.observe(this.#frame);
    this.#xterm.focus();
    this.#connect();
  }

  componentWillUnmount() {
    this.unmounted = true;
    this.resizeObserver.disconnect();
    DARK_MODE.removeEventListener('change', this.#applyTheme);
    this.#socket?.close();
    this.#xterm.dispose();
  }

  /** Passes the colors in style.css to xterm.js, which cannot resolve CSS variables. */
  #applyTheme = () => {
    const color = (variable) => {
      this.#frame.style.color = `var(--${variable})`;
      return getComputedStyle(this.#frame).color;
    };
    const theme = { background: color('card'), foreground: color('text'), cursor: color('accent'), cursorAccent: color('card'), selectionBackground: color('accent') };
    ANSI_COLORS.forEach((name, i) => {
      theme[name] = color(`c${i}`);
      theme[`bright${name[0].toUpperCase()}${name.slice(1)}`] = color(`c${i + 8}`);
    });
    this.#xterm.options.theme = theme;
  };

  async #connect() {
    const basePath = path`/tasks/${this.props.task}/exec`;
    try {
      const { id } = await post(basePath, { command: ['sh'], input: true, terminal: true, user: '', directory: '', environment: [] });
      this.#execPath = `${basePath}/${id}`;
    } catch (error) {
      return this.setState({ exitMessage: error.message });
    }
    if (this.unmounted) return;
    const socket = openSocket(`${this.#execPath}/terminal?${this.#sizeQuery()}`);
    socket.binaryType = 'arraybuffer';
    // Docker Engine versions before 23 ignore the initial terminal size, so send it again.
    socket.addEventListener('message', () => this.#sendSize(), { once: true });
    socket.onmessage = ({ data }) => this.#xterm.write(new Uint8Array(data));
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

  #send(bytes) {
    if (this.#socket?.readyState !== WebSocket.OPEN) return;
    for (let offset = 0; offset < bytes.length; offset += MAX_MESSAGE_BYTES) this.#socket.send(bytes.subarray(offset, offset + MAX_MESSAGE_BYTES));
  }

  #sizeQuery() {
    return `h=${this.#xterm.rows}&w=${this.#xterm.cols}`;
  }

  #sendSize() {
    if (this.#socket?.readyState !== WebSocket.OPEN) return;
    post(`${this.#execPath}/resize?${this.#sizeQuery()}`).catch(() => {}); // The shell may have just exited.
  }

  /** Returns whether a key leaves the terminal, pastes, or copies the selection. */
  #isBrowserShortcut({ key, ctrlKey, shiftKey }) {
    return (shiftKey && key === 'Tab') || (ctrlKey && (key === 'v' || (key === 'c' && this.#xterm.hasSelection())));
  }

  /** Strips control characters from pasted text, so that it cannot inject keystrokes or end a bracketed paste. */
  #onPaste = (event) => {
    event.preventDefault();
    event.stopPropagation();
    this.#xterm.paste(event.clipboardData.getData('text').replace(/[^\t\r\n\P{Cc}]/gu, ''));
  };

  render({ name }, { exitMessage }) {
    return html`<section class="terminal-panel" aria-label=${`Terminal in ${name}`}>
      <div class="screen" onpasteCapture=${this.#onPaste}><div ref=${(element) => (this.#frame = element)}></div></div>
      <p role="status" class="muted">${exitMessage ?? 'Press Shift+Tab to leave the terminal.'}</p>
    </section>`;
  }
}
