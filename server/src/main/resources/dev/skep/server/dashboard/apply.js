import { get, path, post } from './api.js';
import { ActionButtons, command, ErrorMessage } from './actions.js';
import { Diff } from './diff.js';
import { GitNotice } from './git-source.js';
import { html, useEffect, useState } from './preact.js';

const VARIABLE = /(?<!\$)(?:\$\$)*\$[A-Za-z_{]/;
const RELATIVE = /(?:^|[\s"'[,])(?:\.\.?|~)(?:\/[^\s:"',]*)?:|\b(?:source|device):\s*["']?[.~]/;
/** Matches a bind mount with a relative source in the long syntax, on one line or on two consecutive lines. */
const RELATIVE_BIND = /type:\s*["']?bind["']?\s*[,\n]\s*source:\s*["']?[^/\s"'][^\n]*$/;

/**
 * Returns a problem for each line that uses a variable or a relative path. The dashboard cannot resolve them
 * because it has no access to the user's environment or working directory.
 */
export const findLocalReferences = (text, cli) =>
  text.split('\n').flatMap((line, i, lines) => {
    if (/^\s*#/.test(line)) return [];
    const isRelative = RELATIVE.test(line) || RELATIVE_BIND.test(`${lines[i - 1]}\n${line}`);
    const feature = VARIABLE.test(line) ? 'Variables' : isRelative && 'Relative paths';
    return feature ? [{ line: i + 1, message: `${feature} are not supported in the dashboard. Run this command from the file's directory instead: ${cli}` }] : [];
  });

/** An editor for a Compose file that previews the changes before applying them. */
export function ApplyView({ name }) {
  const [stack, setStack] = useState(name);
  const [text, setText] = useState('');
  // Text that was not loaded from a file has no name, so it is not compared with the files of the last revision.
  const [fileName, setFileName] = useState('');
  const [plan, setPlan] = useState({});
  useEffect(() => {
    if (name) get(path`/stacks/${name}`).then((detail) => setText(detail.manifest), (error) => setPlan({ error }));
  }, [name]);
  const send = (dryRun, query = '') => post(path`/stacks/${stack}` + query, { files: [{ name: fileName, text }], directory: '/', dryRun });
  const cli = command('apply', '-f', `${stack}.yml`, '-s', stack);
  const preview = async (event) => {
    event.preventDefault();
    const problems = findLocalReferences(text, cli);
    if (problems.length) return setPlan({ error: { problems } });
    setPlan(await send(true).then((changes) => ({ changes }), (error) => ({ error })));
  };
  const edit = (set) => (event) => {
    set(event.target.value);
    setPlan({});
  };
  const loadFile = async (event) => {
    const [file] = event.target.files;
    if (!file) return;
    setText(await file.text());
    setFileName(file.name);
    if (!stack) setStack(file.name.replace(/\.ya?ml$/, ''));
    setPlan({});
  };
  return html`
    <h1>Apply a Compose file</h1>
    <form class="apply" onSubmit=${preview}>
      <p>
        <label>Stack <input required value=${stack} onInput=${edit(setStack)} /></label>
        <label>File <input type="file" accept=".yml,.yaml" onChange=${loadFile} /></label>
      </p>
      <textarea aria-label="Compose file content" rows="18" spellcheck="false" required value=${text} onInput=${edit(setText)}></textarea>
      ${!plan.changes && html`<p class="buttons"><button class="primary">Preview changes</button></p>`}
    </form>
    ${plan.error && html`<${ErrorMessage} error=${plan.error} />`}
    ${plan.changes && html`
      <${Diff} changes=${plan.changes} />
      <${GitNotice} stack=${stack} />
      <${ActionButtons} label="Apply" cli=${cli} action=${(query) => send(false, query)} close=${() => (location.hash = `#/stack/${encodeURIComponent(stack)}`)} />
    `}
  `;
}
