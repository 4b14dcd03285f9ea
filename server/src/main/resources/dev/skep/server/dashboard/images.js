// The services whose image tag has moved. Each load queries the registries, so the page does not poll.

import { get, path, post } from './api.js';
import { ActionButtons, DialogButton } from './actions.js';
import { Link, useRequest } from './components.js';
import { manages } from './identity.js';
import { ListPage } from './lists.js';
import { html, useState } from './preact.js';

const SHORT_DIGEST_LENGTH = 12;

const digestColumn = (title, field) => ({
  title,
  optional: true,
  text: (row) => row[field],
  render: (row) => row[field] && html`<code title=${row[field]}>${row[field].split(':').at(-1).slice(0, SHORT_DIGEST_LENGTH)}</code>`,
});

const COLUMNS = [
  { title: 'Service', text: (row) => row.service, render: (row) => html`<${Link} kind="service" name=${row.service} />` },
  { title: 'Image', text: (row) => row.tag },
  digestColumn('Current', 'current'),
  digestColumn('Latest', 'latest'),
  { title: 'Status', text: (row) => row.status || 'does not follow its tag' },
];

const UpdateButton = ({ row, reload }) => html`<${DialogButton} label="Update" title=${`Update ${row.service}`}>
  ${(close) => html`
    <p>The service, and those of its stack with the same image, get the current digest of <code>${row.tag}</code> in a rolling update.</p>
    <${ActionButtons} label="Update" cli=${row.command} close=${close}
      action=${() => post(path`/services/${row.service}/update-image`).then(reload)} />
  `}
<//>`;

export function OutdatedImagesView({ feed, name }) {
  const [checks, setChecks] = useState(0);
  const reload = () => setChecks((count) => count + 1);
  const { value, error } = useRequest(() => get('/outdated-images?fresh=true'), checks);
  const action = {
    title: 'Action',
    text: (row) => row.command,
    render: (row) =>
      row.command && (manages(feed.identity, row.stack) ? html`<${UpdateButton} row=${row} reload=${reload} />` : html`<code>${row.command}</code>`),
  };
  return html`
    <${ListPage} title="Outdated images" name=${name} columns=${[...COLUMNS, action]} rows=${value} error=${error} />
    <p><button onClick=${reload}>Check again</button></p>
  `;
}
