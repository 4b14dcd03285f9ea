import { html, useState } from './preact.js';
import { Dialog } from './components.js';

/** Quotes an argument for a POSIX shell, if necessary. */
export const shellQuote = (arg) => (/^[\w.,:/=@%+-]+$/.test(arg) ? arg : `'${String(arg).replaceAll("'", "'\\''")}'`);

/** Formats a `skep` command line that can be pasted into a shell. */
export const command = (...args) => `skep ${args.map(shellQuote).join(' ')}`;

/**
 * A button that opens a dialog. `children` is a function that receives a `close` callback and renders the
 * content.
 */
export function DialogButton({ label, title = label, hidden = false, children }) {
  const [open, setOpen] = useState(false);
  const close = () => setOpen(false);
  return html`
    <button aria-haspopup="dialog" hidden=${hidden} onClick=${() => setOpen(true)}>${label}</button>
    ${open && html`<${Dialog} title=${title} close=${close}>${children(close)}<//>`}
  `;
}

/**
 * The Cancel and confirm buttons for an action, shown below the equivalent CLI command. If the action fails,
 * the error is displayed and the form stays open. If the action has to be forced, the button offers to repeat it:
 * `action` receives a query string to append to its request. After a success, the form is closed unless `keepOpen` is set.
 */
export function ActionButtons({ label, cli, action, close, ready = true, destructive = false, keepOpen = false }) {
  const [state, setState] = useState({});
  // A confirmation applies only to the command that was rejected, not to one that the user has edited since.
  const force = state.error?.code === 'force-required' && state.cli === cli;
  const run = async (event) => {
    event.preventDefault();
    setState({ busy: true });
    try {
      await action(force ? '?force=true' : '');
      setState({});
      if (!keepOpen) close();
    } catch (error) {
      setState({ error, cli });
    }
  };
  return html`
    <p class="command"><code>${force ? `${cli} --force` : cli}</code></p>
    ${state.error && html`<${ErrorMessage} error=${state.error} />`}
    <p class="buttons">
      <button type="button" class="borderless" onClick=${close}>Cancel</button>
      <button class=${destructive ? 'primary destructive' : 'primary'} disabled=${!ready || state.busy} onClick=${run}>${state.busy ? 'Please wait…' : force ? `${label} anyway` : label}</button>
    </p>
  `;
}

/** Displays an error message. Manifest errors are listed individually with their line numbers. */
export const ErrorMessage = ({ error }) => html`
  <div class="error-message" role="alert">
    ${error.problems?.length
      ? error.problems.map((problem) => html`<p>${problem.line > 0 && html`<b>Line ${problem.line}: </b>`}${problem.message}</p>`)
      : html`<p>${error.message}</p>`}
  </div>
`;
