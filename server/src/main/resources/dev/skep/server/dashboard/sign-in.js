// The sign-in page of a manager that serves the dashboard itself. `skep dashboard` has its own page.

import { ApiError, isSignedIn, signIn } from './api.js';

const form = document.querySelector('form');
const button = form.querySelector('button');
const token = document.getElementById('token');
const problem = document.getElementById('problem');

/** Opens the page that the user asked for. The redirect to this page has kept the fragment. */
const openDashboard = () => location.replace(`/${location.hash}`);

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

document.getElementById('host').textContent = location.host;
button.disabled = false;
// A browser omits the cookie when it follows a link from another site, so the user may already be signed in.
if (await isSignedIn()) openDashboard();
