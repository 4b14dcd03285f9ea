// The form that restores a volume from a snapshot.

import { get, path, post } from './api.js';
import { ActionButtons, command } from './actions.js';
import { Age, Field, Loading } from './components.js';
import { compareText, formatDateTime } from './format.js';
import { html, useEffect, useMemo, useState } from './preact.js';

/**
 * Returns a volume's snapshots, newest first. Each has `notes` with the reasons why it may not contain the expected data.
 * The manager has no objection to a snapshot that is chosen by its ID only because its volume was replaced.
 */
export function snapshotChoices(snapshots, volume) {
  const own = snapshots.filter((snapshot) => snapshot.target === volume).reverse();
  return own.map((snapshot) => ({
    ...snapshot,
    notes: [
      !snapshot.complete && 'incomplete',
      !snapshot.consistent && 'not consistent',
      snapshot.cluster !== own[0].cluster ? 'different cluster' : snapshot.instance !== own[0].instance && 'before the volume was replaced',
    ].filter(Boolean),
  }));
}

/** Returns a signal that aborts when the component is unmounted or `key` changes. */
function useAbortSignal(key) {
  const controller = useMemo(() => new AbortController(), [key]);
  useEffect(() => () => controller.abort(), [controller]);
  return controller.signal;
}

/** Lists snapshots without a timeout or retries, because each request runs restic, which can take minutes. */
function useSnapshots(backup, node) {
  const [result, setResult] = useState({});
  const url = path`/backups/${backup}/snapshots?node=${node}`;
  const signal = useAbortSignal(url);
  useEffect(() => {
    get(url, signal).then((value) => ({ value }), (error) => ({ error })).then((next) => signal.aborted || setResult({ ...next, signal }));
  }, [signal]);
  return result.signal === signal ? result : {};
}

/** @param backups the names of the backups that cover the volume */
export function RestoreForm({ cluster, volume, backups, onStarted, close }) {
  const [backup, setBackup] = useState(backups.find((name) => name === volume.lastBackup?.backup) ?? backups[0]);
  const [node, setNode] = useState('');
  const [id, setId] = useState('');
  const [confirmation, setConfirmation] = useState('');
  const { value, error } = useSnapshots(backup, node);
  // The manager does not start a restore whose request was aborted during the lookup of the snapshot.
  const signal = useAbortSignal();
  const choices = value && snapshotChoices(value, volume.name);
  const snapshot = choices?.find((each) => each.id === id);
  const nodes = [...cluster.nodes.values()].filter((each) => each.state === 'ready').map((each) => each.hostname).sort(compareText);
  const restore = (query) => post(path`/volumes/${volume.name}/restore` + query, { backup, snapshot: id, node }, signal).then(onStarted);
  const cli = command('volume', 'restore', '--backup', backup, '--snapshot', snapshot?.id ?? 'ID', ...(node ? ['--node', node] : []), volume.name);
  return html`<form class="fields">
    <div class="row">
      <${Field} label="Backup"><select name="backup" value=${backup} onChange=${(event) => setBackup(event.target.value)}>
        ${backups.map((name) => html`<option value=${name}>${name}</option>`)}
      </select><//>
      <${Field} label="Node"><select name="node" value=${node} onChange=${(event) => setNode(event.target.value)}>
        <option value="">The volume's node, if available</option>
        ${nodes.map((name) => html`<option value=${name}>${name}</option>`)}
      </select><//>
    </div>
    ${choices ? html`<${Snapshots} choices=${choices} id=${id} setId=${setId} />` : html`<${Loading} error=${error} text="Reading the snapshots from the repository…" />`}
    ${snapshot && html`
      <${Consequences} volume=${volume} snapshot=${snapshot} node=${node} />
      <${Field} label=${html`To confirm, enter <b>${volume.name}</b>`}>
        <input name="confirmation" autocomplete="off" value=${confirmation} onInput=${(event) => setConfirmation(event.target.value)} />
      <//>
    `}
    <${ActionButtons} label="Restore" destructive cli=${cli} ready=${Boolean(snapshot) && confirmation === volume.name} action=${restore} close=${close} />
  </form>`;
}

const Snapshots = ({ choices, id, setId }) => html`<fieldset>
  <legend>Snapshot</legend>
  <div class="choices">
    ${choices.length === 0 && html`<p class="muted">The repository has no snapshot of this volume.</p>`}
    ${choices.map((snapshot) => html`<label key=${snapshot.id}>
      <input type="radio" name="snapshot" value=${snapshot.id} checked=${snapshot.id === id} onChange=${() => setId(snapshot.id)} />
      <code>${snapshot.id}</code>
      <span>${formatDateTime(snapshot.time)}</span>
      <span class="muted wide-only"><${Age} time=${snapshot.time} /> ago</span>
      ${snapshot.notes.map((note) => html`<span class="chip pending">${note}</span>`)}
    </label>`)}
  </div>
</fieldset>`;

function Consequences({ volume, snapshot, node }) {
  const services = [...new Set(volume.copies.flatMap((copy) => copy.services))];
  const unavailable = volume.copies.some((copy) => copy.nodeId === volume.nodeId && ['down', 'removed'].includes(copy.nodeState));
  const target = node || (unavailable ? 'another node' : volume.node);
  return html`<div class="warning error">
    <p>
      <b>The data of ${volume.name}${volume.node && ` on ${volume.node}`} will be replaced</b>${' '}
      with snapshot <code>${snapshot.id}</code>, which lacks everything that was written after ${formatDateTime(snapshot.time)}.
    </p>
    ${target !== volume.node && html`<p>The volume will be restored on ${target}.</p>`}
    ${services.length > 0 && html`<p>The tasks of ${services.join(', ')} will be stopped, and started again with the restored data. Their other volumes will be restored from the same run of the backup.</p>`}
    <p>The previous data stays on its node until you remove it.</p>
    ${!snapshot.consistent && html`<p>The files of this snapshot could change while they were read, so a database in it may be damaged.</p>`}
  </div>`;
}
