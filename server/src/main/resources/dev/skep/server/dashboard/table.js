import { html, useState } from './preact.js';
import { compareText } from './format.js';

/** Number of rows that a table renders until the user asks for all of them. */
const MAX_VISIBLE_ROWS = 200;

const compare = (a, b) => (typeof a === 'number' ? a - b : compareText(a, b));

/**
 * Returns the rows that contain every word of `query`, sorted by the column at `sort.index` and then by the
 * first column.
 */
export function selectRows(rows, columns, query, sort) {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  const matches = (row) => {
    const text = columns.map((column) => column.text?.(row) ?? '').join('\n').toLowerCase();
    return words.every((word) => text.includes(word));
  };
  const sortKey = (column, row) => (column.sortKey ?? column.text)(row);
  return (words.length > 0 ? rows.filter(matches) : rows)
    .map((row) => ({ row, key: sortKey(columns[sort.index], row), name: sortKey(columns[0], row) }))
    .sort((a, b) => (sort.descending ? -1 : 1) * compare(a.key, b.key) || compare(a.name, b.name))
    .map(({ row }) => row);
}

/**
 * A sortable, searchable table. Each row needs a unique `id`. A column has a `title` and these functions of a row:
 *
 * - `text` returns the string to search. It is also the default for the other two functions.
 * - `sortKey` returns the string or number to sort by.
 * - `render` returns the content of the cell.
 *
 * A column with `optional` set is hidden on narrow screens, and while no row has any text for it.
 * One without `text` and `sortKey` cannot be sorted.
 *
 * @param heading the element that is shown next to the search field
 * @param noun the plural name of the rows, such as "services"
 * @param rows the rows, or undefined while they load
 * @param actions the buttons that follow the search field
 */
export function Table({ heading, noun, columns, rows, actions, initialQuery = '' }) {
  const [query, setQuery] = useState(initialQuery);
  const [sort, setSort] = useState({ index: 0, descending: false });
  const [showAll, setShowAll] = useState(false);
  const selected = selectRows(rows ?? [], columns, query, sort);
  const isShown = columns.map((column) => !(column.optional && column.text && rows?.length > 0) || rows.some(column.text));
  const visible = showAll ? selected : selected.slice(0, MAX_VISIBLE_ROWS);
  return html`<section class="table">
    <header>
      ${heading}
      <span class="muted" role="status">${rows && (query.trim() ? `${selected.length} of ${rows.length}` : rows.length)}</span>
      <input type="search" placeholder=${`Search ${noun}`} aria-label=${`Search ${noun}`} value=${query} onInput=${(event) => setQuery(event.target.value)} />
      ${actions && html`<div class="buttons">${actions}</div>`}
    </header>
    <div class="panel">
      <table class="list" aria-label=${noun}>
        <thead><tr>${columns.map((column, index) => isShown[index] && html`<${ColumnHeader} column=${column} index=${index} sort=${sort} setSort=${setSort} />`)}</tr></thead>
        <tbody>${visible.map((row) => html`<tr key=${row.id}>${columns.map((column, index) => isShown[index] && cell(column, index, row))}</tr>`)}</tbody>
      </table>
      ${selected.length === 0 && html`<p class="empty">${!rows ? 'Loading…' : rows.length === 0 ? `No ${noun}.` : `No ${noun} match the search.`}</p>`}
    </div>
    ${visible.length < selected.length && html`<button class="borderless" onClick=${() => setShowAll(true)}>Show all ${selected.length} ${noun}</button>`}
  </section>`;
}

const columnClass = (column) => (column.optional ? 'wide-only' : undefined);

function ColumnHeader({ column, index, sort, setSort }) {
  if (!column.text && !column.sortKey) return html`<th scope="col"><span class="sr-only">${column.title}</span></th>`;
  const order = sort.index !== index ? undefined : sort.descending ? 'descending' : 'ascending';
  return html`<th scope="col" class=${columnClass(column)} aria-sort=${order}>
    <button onClick=${() => setSort({ index, descending: order === 'ascending' })}>${column.title}</button>
  </th>`;
}

function cell(column, index, row) {
  const content = (column.render ?? column.text)(row);
  return index === 0 ? html`<th scope="row">${content}</th>` : html`<td class=${columnClass(column)}>${content}</td>`;
}

/** A plain table under a heading. Each row is a list of cells. Without rows, it renders `empty`, or nothing. */
export const Section = ({ title, columns, rows, empty }) => (rows.length > 0 || empty) && html`<section aria-label=${title}>
  <h2>${title}</h2>
  ${rows.length === 0 ? html`<p class="muted">${empty}</p>` : html`<table class="list">
    <thead><tr>${columns.map((column) => html`<th>${column}</th>`)}</tr></thead>
    <tbody>${rows.map(([first, ...cells]) => html`<tr><th scope="row">${first}</th>${cells.map((content) => html`<td>${content}</td>`)}</tr>`)}</tbody>
  </table>`}
</section>`;
