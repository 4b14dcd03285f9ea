import { html } from './preact.js';
import { Age } from './components.js';

/** Shows the status of the connection to the cluster. Screen readers announce status changes. */
export function ConnectionStatus({ connection }) {
  return html`<p class=${`connection ${connection.state}`} role="status">${statusText(connection)}</p>`;
}

function statusText({ state, since, message, reconnected }) {
  switch (state) {
    case 'connected':
      return reconnected ? 'Reconnected' : 'Connected';
    case 'disconnected':
      return html`<span>Disconnected: ${message}. <span aria-hidden="true">Last updated <${Age} time=${new Date(since).toISOString()} /> ago. </span>Reconnecting…</span>`;
    case 'signed-out':
      return html`<span>${message} <a href=${`/sign-in${location.hash}`}>Sign in</a></span>`;
    default:
      return 'Connecting…';
  }
}
