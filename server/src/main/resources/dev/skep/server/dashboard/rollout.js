import { html, useState } from './preact.js';
import { isTerminated, statusClass } from './model.js';
import { Age, statusMessage, TaskState, useNow } from './components.js';
import { shortName } from './format.js';

const MAX_VISIBLE_SLOTS = 100;

/** Padding before and after the update on the time axis, as a fraction of the update's duration. */
const PADDING = 0.08;

/**
 * Groups a service's tasks into one lane per slot, with a bar for each task's lifetime. The time axis starts
 * with the last update or, if there was none, with the oldest active task. Bar positions range from 0 to 1.
 */
export function buildLanes(tasks, update, now) {
  const starts = tasks.filter((task) => !isTerminated(task)).map((task) => Date.parse(task.createdAt));
  const startedAt = update ? Date.parse(update.startedAt) : Math.min(now - 1000, ...starts);
  const until = update?.completedAt ? Math.min(now, Date.parse(update.completedAt) + (Date.parse(update.completedAt) - startedAt) * PADDING) : now;
  const from = startedAt - Math.max(1000, (until - startedAt) * PADDING);
  const slots = Map.groupBy(tasks, (task) => task.name);
  const position = (time) => Math.min(1, Math.max(0, (time - from) / (until - from)));
  return [...slots]
    .sort(([a], [b]) => a.localeCompare(b, undefined, { numeric: true }))
    .map(([name, slotTasks]) => ({
      name,
      last: slotTasks.at(-1),
      bars: slotTasks
        .map((task) => ({ task, start: position(Date.parse(task.createdAt)), end: isTerminated(task) ? position(Date.parse(task.since)) : 1 }))
        .filter((bar) => bar.end > 0),
    }));
}

const HEADINGS = {
  updating: 'Rolling update',
  paused: 'Update paused',
  completed: 'Last update',
  rollback_started: 'Rollback',
  rollback_paused: 'Rollback paused',
  rollback_completed: 'Last rollback',
};

/** A timeline that shows how the tasks in each slot were replaced, and why a slot is waiting. */
export function Rollout({ service, tasks }) {
  const [showAll, setShowAll] = useState(false);
  const now = useNow();
  const lanes = buildLanes([...tasks].sort((a, b) => a.createdAt.localeCompare(b.createdAt)), service.update, now);
  const update = service.update;
  return html`<section class="rollout" aria-label="Tasks">
    <header>
      <h2>${update ? (HEADINGS[update.state] ?? update.state) : 'Tasks'}</h2>
      ${update && html`<p class="muted">${update.message} (${update.completedAt ? 'finished' : 'started'} <${Age} time=${update.completedAt ?? update.startedAt} /> ago)</p>`}
      <p class="legend"><i class="bar old"></i> Previous revision <i class="bar ok"></i> Current revision <i class="bar error"></i> Failed</p>
    </header>
    <ol>
      ${(showAll ? lanes : lanes.slice(0, MAX_VISIBLE_SLOTS)).map(
        ({ name, bars, last }) => html`<li key=${name}>
          <span class="slot">${shortName(name, service.stack)}${last.canary ? ' (canary)' : ''}</span>
          <span class="lane">
            ${bars.map(
              ({ task, start, end }) => html`<a
                key=${task.id}
                class=${`bar ${task.upToDate ? '' : 'old'} ${statusClass(task)}`}
                href=${`#/task/${task.id}`}
                aria-label=${`${task.upToDate ? 'Up-to-date' : 'Outdated'} task, ${task.state}`}
                title=${`${task.state}${task.node ? ` on ${task.node}` : ', not assigned to a node'}`}
                style=${{ left: `${100 * start}%`, width: `${100 * (end - start)}%` }}
              ></a>`,
            )}
          </span>
          <span class="slot-status"><${TaskState} task=${last} /> ${last.node && html`<a href=${`#/node/${last.nodeId}`}>${last.node}</a>`}</span>
          ${statusMessage(last) && html`<span class="reason">${statusMessage(last)}</span>`}
        </li>`,
      )}
    </ol>
    ${!showAll && lanes.length > MAX_VISIBLE_SLOTS && html`<button class="borderless" onClick=${() => setShowAll(true)}>Show all ${lanes.length} slots</button>`}
  </section>`;
}
