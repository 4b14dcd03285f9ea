import { html, useState } from './preact.js';
import { Dialog } from './components.js';

/** Quotes an argument for a POSIX shell, if necessary. */
export const shellQuote = (arg) => (/^[\w.,:/=@%+-]+$/.test(arg) ? arg : `'${String(arg).replaceAll("'", "'\\''")}'`);

/** Formats a `skep` command line that can be pasted into a shell. */
export const command = (...args) => `skep ${args.map(shellQuote).join(' ')}`;

/** Splits the names that a user has typed. */
export const splitNames = (text) => text.split(/[\s,]+/).filter(Boolean);

/** Returns the command-line arguments that abandon volumes. */
export const abandonFlags = (volumes) => volumes.flatMap((volume) => ['--abandon-volume', volume]);

/** Returns the query string that forces a change and names the volumes that it may abandon, or an empty string. */
export function consentQuery(force, volumes) {
  const query = new URLSearchParams([...(force ? [['force', 'true']] : []), ...volumes.map((volume) => ['abandonVolume', volume])]);
  return String(query) && `?${query}`;
}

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
 * `action` receives a query string to append to its request. To abandon a volume, the user must type its name.
 * After a success, the form is closed unless `keepOpen` is set.
 */
export function ActionButtons({ label, cli, action, close, ready = true, destructive = false, keepOpen = false, forceFlag = '--force' }) {
  const [state, setState] = useState({});
  const [typed, setTyped] = useState('');
  // A confirmation applies only to the command that was rejected, not to one that the user has edited since.
  const { force = false, volumes = [] } = state.cli === cli ? state : {};
  const named = volumes.filter((volume) => splitNames(typed).includes(volume));
  const run = async (event) => {
    event.preventDefault();
    setState({ busy: true, cli, force, volumes });
    try {
      await action(consentQuery(force, named));
      setState({});
      setTyped('');
      if (!keepOpen) close();
    } catch (error) {
      setState({ error, cli, force: force || error.code === 'force-required', volumes: [...new Set([...volumes, ...(error.volumes ?? [])])] });
    }
  };
  const anyway = force || volumes.length > 0;
  return html`
    <p class="command"><code>${[cli, ...(force ? [forceFlag] : []), ...abandonFlags(named).map(shellQuote)].join(' ')}</code></p>
    ${state.error && html`<${ErrorMessage} error=${state.error} />`}
    ${volumes.length > 0 && html`<p class="warning"><label>
      To abandon the data, type ${volumes.join(' ')} <input name="abandon" autocomplete="off" value=${typed} onInput=${(event) => setTyped(event.target.value)} />
    </label></p>`}
    <p class="buttons">
      <button type="button" class="borderless" onClick=${close}>Cancel</button>
      <button class=${destructive ? 'primary destructive' : 'primary'} disabled=${!ready || state.busy || named.length < volumes.length} onClick=${run}>${state.busy ? 'Please wait…' : anyway ? `${label} anyway` : label}</button>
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
