// The list of volumes and the page of one volume.

import { del, get, path } from './api.js';
import { ActionButtons, command, DialogButton, ErrorMessage } from './actions.js';
import { RunStatus } from './backups.js';
import { Age, Link, Links, Loading, NotFound, Properties, useObjects, usePolling } from './components.js';
import { formatBytes } from './format.js';
import { isAdmin, matches } from './identity.js';
import { ListPage, usersColumn } from './lists.js';
import { severity } from './model.js';
import { html, useState } from './preact.js';
import { RestoreForm } from './restore.js';
import { StandbyAge, StandbyTable } from './standby.js';
import { Section } from './table.js';
import { DISK_POLL_INTERVAL_MS } from './usage.js';

const standbyProblem = ({ standby }) => (standby && severity(standby.health) > 0 ? standby.health.message : '');

/** Returns the state of a move, or an error. */
function activity({ move, hold, moveError, startError }) {
  return move ? `${['fencing', 'promoting'].includes(move.phase) ? 'Failing over' : 'Moving'} to ${move.node}: ${move.phase}` : hold || moveError || startError;
}

/** The volume's activity and its standby's problem concern only the copy that the volume is bound to. */
const noteOf = ({ volume, nodeId }) => (nodeId === volume.nodeId ? activity(volume) || standbyProblem(volume) : '');

const STATUS_CLASSES = { bound: 'ok', missing: 'error', incomplete: 'pending' };

/** Returns the standby if the copy holds its latest round. */
const roundOf = ({ status, node, volume: { standby } }) => status === 'standby' && standby?.capturedAt && standby.node === node && standby;

function statusClass(copy) {
  if (copy.status !== 'standby') return STATUS_CLASSES[copy.status] ?? '';
  return copy.volume.standby?.stale ? 'error' : roundOf(copy) ? 'ok' : 'pending';
}

const Status = ({ copy }) => html`<span class=${`state ${statusClass(copy)}`}>${copy.status}</span>`;

const NodeLink = ({ copy }) =>
  html`<${Link} kind="node" id=${copy.nodeId} name=${copy.node} />${copy.nodeState !== 'ready' && html` <span class="chip error">${copy.nodeState}</span>`}`;

function Size({ copy: { sizeBytes, sizeError, measuring } }) {
  return Number.isFinite(sizeBytes) ? formatBytes(sizeBytes) : html`<span class="muted" title=${sizeError}>${measuring ? 'measuring…' : 'unknown'}</span>`;
}

const LastBackup = ({ snapshot }) =>
  snapshot
    ? html`<${Age} time=${snapshot.time} /> ago${snapshot.onVolumeDisk && html` <span class="chip error" title="The backup is lost together with the volume's disk">same disk</span>`}`
    : html`<span class="muted">never</span>`;

/** A backup saves only the bound copy. */
const isSaved = ({ volume, nodeId }) => !volume.nodeId || nodeId === volume.nodeId;

const COLUMNS = [
  { title: 'Name', text: (copy) => copy.name, render: (copy) => html`<${Link} kind="volume" name=${copy.name} />` },
  { title: 'Node', text: (copy) => copy.node, render: (copy) => html`<${NodeLink} copy=${copy} />` },
  {
    title: 'Status',
    text: (copy) => `${copy.status} ${noteOf(copy)}`,
    render: (copy) => html`<${Status} copy=${copy} /><p class="detail">${roundOf(copy) ? html`<${StandbyAge} standby=${roundOf(copy)} />` : noteOf(copy)}</p>`,
  },
  { title: 'Size', optional: true, sortKey: (copy) => copy.sizeBytes ?? -1, render: (copy) => html`<${Size} copy=${copy} />` },
  { ...usersColumn(), optional: true },
  {
    title: 'Last backup',
    optional: true,
    sortKey: ({ volume }) => (volume.lastBackup ? -Date.parse(volume.lastBackup.time) : 0),
    render: (copy) => isSaved(copy) && html`<${LastBackup} snapshot=${copy.volume.lastBackup} />`,
  },
];

/**
 * Returns one row for each node's copy of each volume.
 *
 * @param sizes the result of polling the same volumes with their sizes, which is too slow to wait for
 */
function copyRows(volumes, sizes) {
  const rows = (list) => list.flatMap((volume) => volume.copies.map((copy) => ({ ...copy, id: `${volume.name}/${copy.nodeId}`, name: volume.name, volume })));
  const measured = new Map(rows(sizes.value ?? []).map((copy) => [copy.id, copy]));
  return rows(volumes).map((copy) => {
    const { sizeBytes, sizeError = sizes.error?.message } = measured.get(copy.id) ?? {};
    return { ...copy, sizeBytes: sizeBytes ?? copy.sizeBytes, sizeError, measuring: !sizes.value && !sizes.error };
  });
}

/** Backups and restores change volumes, but their events are about the backup. */
const useVolumes = (feed) => useObjects(feed, 'volume', feed.events.findLast((event) => event.kind === 'backup')?.revision);

export function VolumesView({ feed, name }) {
  const { value, error } = useVolumes(feed);
  const sizes = usePolling(() => get('/volumes?size=true'), undefined, DISK_POLL_INTERVAL_MS);
  return html`<${ListPage} title="Volumes" name=${name} columns=${COLUMNS} rows=${value && copyRows(value, sizes)} error=${error} />`;
}

export function VolumeView({ feed, name }) {
  const { value, error } = useVolumes(feed);
  const backups = useObjects(feed, 'backup');
  const volume = value?.find((each) => each.name === name);
  if (!value || !backups.value) return html`<${Loading} error=${error ?? backups.error} />`;
  return html`
    ${error && html`<${ErrorMessage} error=${error} />`}
    ${volume ? html`<${Details} feed=${feed} volume=${volume} backups=${backups.value} reload=${backups.reload} />` : html`<${NotFound} resource=${`Volume ${name}`} />`}
  `;
}

const namesOf = (backups) => backups.map((backup) => backup.name);

const isActive = (restore) => !['succeeded', 'failed'].includes(restore.phase);

function Details({ feed, volume, backups, reload }) {
  const { name, lastBackup } = volume;
  const [warnings, setWarnings] = useState([]);
  const covering = backups.filter(({ spec }) => spec.volumes?.some((pattern) => matches(pattern, name)));
  // A backup saves an unbound volume only if it lists its exact name.
  const saving = covering.filter(({ spec }) => volume.nodeId || spec.volumes.includes(name));
  const restores = backups
    .flatMap((backup) => backup.restores.filter((restore) => restore.volume === name))
    .sort((a, b) => Date.parse(b.startedAt) - Date.parse(a.startedAt));
  const active = restores.find(isActive);
  const lastEnded = restores.find((restore) => !isActive(restore));
  const sizes = usePolling(async () => [await get(path`/volumes/${name}?size=true`)], `${volume.nodeId} ${lastEnded?.id}`, DISK_POLL_INTERVAL_MS);
  const copies = copyRows([volume], sizes);
  const onStarted = (started) => {
    setWarnings(started.warnings);
    reload();
  };
  // The dialog stays mounted while a restore is active, because its own request can still be waiting for the response.
  const restoreButton = covering.length > 0 && html`<${DialogButton} label="Restore" title=${`Restore volume ${name}`} hidden=${Boolean(active)}>
    ${(close) => html`<${RestoreForm} cluster=${feed.cluster} volume=${volume} backups=${namesOf(covering)} onStarted=${onStarted} close=${close} />`}
  <//>`;
  return html`
    <div class="title">
      <h1>${name}</h1>
      ${isAdmin(feed.identity) && html`<div class="buttons">${restoreButton}${active && html`<${CancelButton} name=${name} reload=${reload} />`}</div>`}
    </div>
    ${[activity(volume), ...warnings].filter(Boolean).map((message) => html`<p class="warning">${message}</p>`)}
    <${Properties} entries=${[
      ['Node', volume.nodeId ? html`<${NodeLink} copy=${copies[0]} />` : 'not bound'],
      ['Backup', saving.length > 0 ? html`<${Links} kind="backup" names=${namesOf(saving)} />` : 'none'],
      ['Last backup', html`<${LastBackup} snapshot=${lastBackup} />${lastBackup && html` <code class="muted">${lastBackup.id}</code>`}`],
      ['Standby', !volume.standby && 'none'],
    ]} />
    <${Section} title="Copies" columns=${['Copy', 'Name', 'Location', 'Age', 'To continue from it']} rows=${(volume.history ?? []).map((copy) => [
      copy.role,
      copy.backup || copy.name === name ? copy.name : html`<${Link} kind="volume" name=${copy.name} />`,
      copy.backup ? html`<${Link} kind="backup" name=${copy.backup} />` : copy.node,
      copy.time ? html`<${Age} time=${copy.time} />` : copy.role === 'primary' && 'current',
      copy.command && html`<code>${copy.command}</code>`,
    ])} />
    <${Section} title="Nodes" columns=${['Node', 'Status', 'Size', 'Used by']} rows=${copies.map((copy) => [
      html`<${NodeLink} copy=${copy} />`,
      html`<${Status} copy=${copy} />`,
      html`<${Size} copy=${copy} /><p class="detail">${copy.sizeError}</p>`,
      usersColumn().render(copy),
    ])} />
    <${StandbyTable} volumes=${volume.standby ? [volume] : []} />
    <${Section} title="Restores" columns=${['Snapshot', 'Node', 'Started', 'Status']} rows=${restores.map((each) => [
      html`<code>${each.snapshot}</code>`,
      each.node,
      html`<${Age} time=${each.startedAt} /> ago`,
      html`<${RunStatus} state=${each.phase} message=${each.message} />`,
    ])} />
  `;
}

const CancelButton = ({ name, reload }) => html`<${DialogButton} label="Cancel restore" title=${`Cancel the restore of ${name}`}>
  ${(close) => html`
    <p>The restore will be stopped, and the volume will keep its current data.</p>
    <${ActionButtons} label="Stop the restore" cli=${command('volume', 'restore', '--cancel', name)} close=${close}
      action=${() => del(path`/volumes/${name}/restore`).then(reload)} />
  `}
<//>`;
