// Components and hooks that are shared by several views.

import { Component, html, useEffect, useRef, useState } from './preact.js';
import { statusClass } from './model.js';
import { formatAge, stripDigest } from './format.js';

/** Wraps a component so that it re-renders only when one of its props changes. */
export const memo = (view) =>
  class extends Component {
    shouldComponentUpdate(next) {
      return Object.keys(next).some((name) => next[name] !== this.props[name]);
    }
    render(props) {
      return view(props);
    }
  };

const tickListeners = new Set();
setInterval(() => document.hidden || tickListeners.forEach((tick) => tick()), 1000);

/** Returns the current time in milliseconds, updated once per second while the page is visible. */
export function useNow() {
  const [now, setNow] = useState(Date.now());
  useEffect(() => {
    const tick = () => setNow(Date.now());
    tickListeners.add(tick);
    return () => tickListeners.delete(tick);
  }, []);
  return now;
}

export const Age = ({ time }) =>
  html`<time datetime=${time} title=${new Date(time).toLocaleString()}>${formatAge(time, useNow())}</time>`;

/**
 * Calls `load` on mount and whenever `key` changes. Returns `{ value }` or `{ error }`, or an empty object
 * until the first request completes.
 */
export function useRequest(load, key) {
  const [result, setResult] = useState({});
  useEffect(() => {
    let active = true;
    const update = (next) => active && setResult(next);
    load().then(
      (value) => update({ value }),
      (error) => update({ error }),
    );
    return () => (active = false);
  }, [key]);
  return result;
}

export const TaskState = ({ task }) => html`<span class=${`state ${statusClass(task)}`}>${task.state}</span>`;

/** Returns the reason why a task is waiting or has terminated. */
export const statusMessage = (task) => task.waitingOn || task.error || (task.state === 'running' ? '' : task.message);

export const Properties = ({ entries }) => html`
  <dl class="properties">
    ${entries.filter(([, value]) => value !== '' && value !== undefined && value !== null && value !== false).map(
      ([name, value]) => html`<div><dt>${name}</dt><dd>${value}</dd></div>`,
    )}
  </dl>
`;

/** Hides Docker's stack labels, which duplicate information that is already on the page. */
const isVisibleLabel = ([key]) => !key.startsWith('com.docker.stack.');

export const Labels = ({ labels }) =>
  html`<span class="labels">${Object.entries(labels).filter(isVisibleLabel).map(([key, value]) => html`<span>${key}${value && `=${value}`}</span>`)}</span>`;

export const Ports = ({ ports }) =>
  ports.map((port) => html`<span class="port" title=${`Target port ${port.target}/${port.protocol}, ${port.mode} mode`}>:${port.published || '…'}</span>`);

export const Image = ({ name }) => html`<span class="image" title=${name}>${stripDigest(name)}</span>`;

export const NotFound = ({ resource }) => html`<p class="muted">${resource} not found. <a href="#/">Back to cluster</a></p>`;

/** Renders a JSON value as a nested list. */
export function Outline({ value }) {
  if (value === null || typeof value !== 'object') return html`<span>${String(value)}</span>`;
  const entries = Object.entries(value);
  if (entries.length === 0) return html`<span class="muted">none</span>`;
  return html`<dl class="outline">
    ${entries.map(([key, child]) => html`<div><dt>${Array.isArray(value) ? '–' : key}</dt><dd><${Outline} value=${child} /></dd></div>`)}
  </dl>`;
}

/** A modal dialog that is open while the component is mounted. Calls `close` when the dialog is dismissed. */
export function Dialog({ title, close, children }) {
  const dialog = useRef();
  useEffect(() => {
    const element = dialog.current;
    element.showModal();
    // The browser restores focus only if the dialog is closed explicitly.
    return () => element.close();
  }, []);
  return html`<dialog ref=${dialog} onClose=${close} aria-label=${title}>
    <header><h2>${title}</h2><button class="borderless" aria-label="Close" onClick=${() => dialog.current.close()}>✕</button></header>
    ${children}
  </dialog>`;
}
