/** Path prefix of the native API, which is served from the same origin as the dashboard. */
export const PREFIX = '/skep/v1';

/** An error response from the API. */
export class ApiError extends Error {
  constructor(status, body) {
    super(body?.message ?? `the daemon responded with status ${status}`);
    this.status = status;
    this.code = body?.code ?? '';
    this.problems = body?.problems ?? [];
    this.volumes = body?.volumes ?? [];
  }
}

const MAX_ATTEMPTS = 5;
const RETRY_DELAY_MS = 400;

export const sleep = (millis) => new Promise((resolve) => setTimeout(resolve, millis));

/** Timeout for GET requests. If a manager hangs, the retry may reach a different manager. */
const READ_TIMEOUT_MS = 60_000;

/**
 * The name of the session key in the browser's storage. A manager that serves the dashboard requires this key in
 * addition to the cookie, because browsers send a cookie to every port of a host but keep the storage per origin.
 */
const SESSION_KEY = 'skep-session-key';

function sessionKey() {
  try {
    return localStorage.getItem(SESSION_KEY);
  } catch {
    return null; // The browser's settings block the storage.
  }
}

/** Like `fetch`, but adds the session key, if there is one. */
export function fetchInSession(url, options = {}) {
  const key = sessionKey();
  return fetch(url, key ? { ...options, headers: { ...options.headers, 'Skep-Session-Key': key } } : options);
}

/** Opens a WebSocket to the API. It cannot have headers, so the session key is sent as a subprotocol. */
export function openSocket(path) {
  const key = sessionKey();
  return new WebSocket(PREFIX + path, key ? ['skep', key] : []);
}

/** Sends a request and reads the full response body. GET requests are idempotent, so they are retried on failure. */
async function fetchWithRetry(path, { signal, ...options }) {
  const retryable = options.method === 'GET';
  for (let attempt = 1; ; attempt++) {
    try {
      const response = await fetchInSession(PREFIX + path, { ...options, signal: signal ?? (retryable ? AbortSignal.timeout(READ_TIMEOUT_MS) : undefined) });
      return { response, text: await response.text() };
    } catch (error) {
      if (!retryable || signal?.aborted || attempt === MAX_ATTEMPTS) throw error;
      await sleep(RETRY_DELAY_MS);
    }
  }
}

/** Parses a response body. Returns undefined if it is not JSON, such as an error page from a proxy. */
function parseJson(text) {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

async function request(method, path, body, signal) {
  const { response, text } = await fetchWithRetry(path, {
    method,
    signal,
    headers: body ? { 'Content-Type': 'application/json' } : {},
    body: body && JSON.stringify(body),
  });
  const data = parseJson(text);
  if (!response.ok) throw new ApiError(response.status, data);
  return { data, headers: response.headers, revision: Number(response.headers.get('Skep-Revision')) };
}

export const get = async (path, signal) => (await request('GET', path, undefined, signal)).data;
export const post = async (path, body = {}, signal) => (await request('POST', path, body, signal)).data;
export const patch = async (path, body) => (await request('PATCH', path, body)).data;
export const del = async (path) => (await request('DELETE', path)).data;

/** Fetches a list and returns it as `data`, together with the store revision at which it was read. */
export const list = (path) => request('GET', path);

/** Returns the user's `name` and `access`. `hasSession` is false if the user's own proxy serves the page. */
export async function whoami() {
  const { data, headers } = await request('GET', '/whoami');
  return { ...data, hasSession: headers.has('Skep-Dashboard-Session') };
}

/** Starts a session on a manager. The token is encoded because a header cannot contain all characters. */
export async function signIn(token) {
  const response = await fetchInSession('/sign-in', { method: 'POST', headers: { Authorization: `Bearer ${encodeURIComponent(token.trim())}` } });
  const data = parseJson(await response.text());
  if (!response.ok) throw new ApiError(response.status, data);
  store(() => localStorage.setItem(SESSION_KEY, data.key));
}

/** Accesses the browser's storage, which its settings can block. */
function store(access) {
  try {
    return access();
  } catch {
    throw new ApiError(0, { message: 'your browser blocks cookies for this site; allow them, and sign in again' });
  }
}

/** The name under which a tab keeps the secret of its sign-in while it shows the provider's pages. */
const PENDING_SIGN_IN = 'skep-sign-in';

/** Opens the page of an identity provider, which redirects back to the sign-in page. */
export async function openProvider(provider) {
  const { url, verifier } = await post('/sign-in/authorize', { provider });
  store(() => sessionStorage.setItem(PENDING_SIGN_IN, JSON.stringify({ provider, verifier, page: location.hash })));
  location.assign(url);
}

/** Starts a session with the parameters of a provider's redirect. Returns the fragment of the requested page. */
export async function completeSignIn(callback) {
  const pending = parseJson(store(() => sessionStorage.getItem(PENDING_SIGN_IN)));
  // Each provider has its own path, so that no provider receives the code of another.
  if (!pending || location.pathname !== `/sign-in/${pending.provider}`) throw new ApiError(0, { message: 'this tab has not started a sign-in; start again' });
  sessionStorage.removeItem(PENDING_SIGN_IN);
  const { key } = await post('/sign-in/session', { provider: pending.provider, verifier: pending.verifier, callback });
  store(() => localStorage.setItem(SESSION_KEY, key));
  return pending.page;
}

/** Returns whether the browser has a working session on a manager. */
export const isSignedIn = async () => Boolean(sessionKey()) && whoami().then(() => true, () => false);

/** Ends the session and opens the sign-in page. Without its key, a session is unusable even if the request fails. */
export async function signOut({ session }) {
  // A provider's session expires anyway, so a failure is ignored.
  if (session) await post('/logout', {}, AbortSignal.timeout(3_000)).catch(() => {});
  const response = fetchInSession('/sign-out', { method: 'POST' });
  if (sessionKey()) localStorage.removeItem(SESSION_KEY);
  await response;
  location.assign('/sign-in');
}

/** Checks that a manager responds. The timeout is needed because a failed host does not close its connections. */
export const ping = () => request('GET', '/info', undefined, AbortSignal.timeout(10_000));

/** Template tag that URL-encodes the interpolated values, as in path`/stacks/${name}`. */
export const path = (strings, ...parts) =>
  strings.reduce((result, text, i) => result + encodeURIComponent(parts[i - 1]) + text);

/** Returns the text of a WebSocket message. Binary messages are decompressed first. */
const decodeMessage = (data) =>
  typeof data === 'string' ? data : new Response(data.stream().pipeThrough(new DecompressionStream('deflate-raw'))).text();

/** Parses a string of complete server-sent events, skipping keep-alive comments. */
export const parseEvents = (text) =>
  text
    .split('\n\n')
    .filter((event) => event && event !== ':')
    .map((event) => Object.fromEntries(event.split('\n').map((line) => line.split(/: (.*)/s, 2))));

/** Default idle timeout for streams. Managers send a keep-alive every 15 seconds. */
const IDLE_TIMEOUT_MS = 40_000;

/**
 * Subscribes to an event stream while the page is visible. The stream uses a WebSocket because browsers allow
 * only six HTTP/1.1 connections per host, shared by all tabs.
 *
 * @param path returns the stream's path; called on every connect, so that the stream can resume
 * @param handlers a callback for each event type, plus the optional callbacks `open` and `error`
 * @param idleTimeout the maximum time without a message, in milliseconds, before `error` is called
 * @returns a function that ends the subscription
 */
export function follow(path, handlers, idleTimeout = IDLE_TIMEOUT_MS) {
  let current;
  let timer;
  const close = () => {
    clearTimeout(timer);
    const previous = current;
    current = undefined;
    // Browsers log a warning if a WebSocket is closed while it is still connecting.
    if (previous?.readyState === WebSocket.CONNECTING) previous.onopen = () => previous.close();
    else previous?.close();
  };
  const stop = () => {
    document.removeEventListener('visibilitychange', syncWithVisibility);
    close();
  };
  const fail = () => {
    stop();
    handlers.error?.();
  };
  const resetIdleTimer = () => {
    clearTimeout(timer);
    timer = setTimeout(fail, idleTimeout);
  };
  const open = () => {
    const socket = openSocket(path());
    let queue = Promise.resolve();
    /** Runs actions in order, even though decompression is asynchronous. */
    const enqueue = (action) => {
      queue = queue.then(() => current === socket && action()).catch((error) => {
        if (current === socket) fail();
        throw error;
      });
    };
    socket.binaryType = 'blob';
    socket.onmessage = ({ data }) =>
      enqueue(async () => {
        resetIdleTimer();
        const text = await decodeMessage(data);
        for (const { event, data, id } of parseEvents(text)) {
          if (current !== socket) return;
          handlers[event]?.(JSON.parse(data), id);
        }
      });
    socket.onopen = () => {
      resetIdleTimer();
      handlers.open?.();
    };
    // Process the messages that were already received before reporting the failure.
    socket.onclose = () => enqueue(fail);
    current = socket;
    resetIdleTimer();
  };
  const syncWithVisibility = () => {
    if (document.hidden) close();
    else if (!current) open();
  };
  document.addEventListener('visibilitychange', syncWithVisibility);
  syncWithVisibility();
  return stop;
}
