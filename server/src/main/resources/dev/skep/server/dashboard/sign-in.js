// The sign-in page of a manager that serves the dashboard itself. `skep dashboard` has its own page.

import { ApiError, completeSignIn, isSignedIn, openProvider, post, signIn } from './api.js';

const form = document.querySelector('form');
const button = document.getElementById('submit');
const token = document.getElementById('token');
const problem = document.getElementById('problem');

/** Opens the page that the user asked for. The redirect to this page has kept the fragment. */
const openDashboard = (page = location.hash) => location.replace(`/${page}`);

function showProblem(error) {
  const message = error instanceof ApiError ? error.message : 'cannot reach this manager; check your connection, or use another manager';
  problem.textContent = `${message[0].toUpperCase()}${message.slice(1)}.`;
  token.ariaInvalid = String(error.status === 401);
  token.select();
}

form.addEventListener('submit', async (event) => {
  event.preventDefault();
  button.disabled = true;
  problem.textContent = '';
  try {
    await signIn(token.value);
    openDashboard();
  } catch (error) {
    showProblem(error);
    button.disabled = false;
  }
});

/** Adds a button for each identity provider, and makes those the primary choice. */
async function showProviders() {
  const { names } = await post('/sign-in/providers');
  for (const name of names) {
    const choice = Object.assign(document.createElement('button'), { type: 'button', className: 'primary', textContent: `Sign in with ${name}` });
    choice.addEventListener('click', () => openProvider(name).catch(showProblem));
    document.getElementById('providers').append(choice);
    button.className = '';
  }
}

document.getElementById('host').textContent = location.host;
button.disabled = false;
const callback = Object.fromEntries(new URLSearchParams(location.search));
if (callback.state) {
  await completeSignIn(callback).then(openDashboard, (error) => {
    history.replaceState(null, '', '/sign-in');
    showProblem(error);
    return showProviders().catch(() => {});
  });
} else if (await isSignedIn()) {
  // A browser omits the cookie when it follows a link from another site, so the user may already be signed in.
  openDashboard();
} else {
  await showProviders().catch(showProblem);
}
