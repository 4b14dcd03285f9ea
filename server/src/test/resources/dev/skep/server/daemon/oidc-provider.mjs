// Runs oidc-provider with one account. Each line of the input is a command, which is repeated when it is done.
// Usage: node oidc-provider.mjs PORT PROVIDER_MODULE REDIRECT_URI...

import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { createInterface } from 'node:readline';

const [port, module, ...redirects] = process.argv.slice(2);
const { default: Provider } = await import(module);
const account = { enabled: true, groups: ['ops'] };

/** Creates a provider with a new key. All providers of a process share their grants. */
const createHandler = () => new Provider(`https://127.0.0.1:${port}`, {
  clients: [{
    client_id: 'skep',
    application_type: 'native',
    token_endpoint_auth_method: 'none',
    redirect_uris: redirects,
    grant_types: ['authorization_code', 'refresh_token', 'urn:ietf:params:oauth:grant-type:device_code'],
  }],
  jwks: { keys: [{ ...generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' }), kid: randomUUID() }] },
  claims: { email: ['email', 'email_verified'], groups: ['groups'] },
  conformIdTokenClaims: false,
  features: { deviceFlow: { enabled: true } },
  findAccount: (_, sub) => account.enabled
    ? { accountId: sub, claims: () => ({ sub, email: `${sub}@example.com`, email_verified: true, groups: account.groups }) }
    : undefined,
}).callback();

let handler = createHandler();
const server = createServer({ cert: readFileSync('cert.pem'), key: readFileSync('key.pem') }, (request, response) => {
  // The built-in pages would load a font from the internet.
  response.setHeader('Content-Security-Policy', "default-src 'self' 'unsafe-inline'");
  handler(request, response);
});

const commands = {
  up: () => once(server.listen(Number(port), '127.0.0.1'), 'listening'),
  down: () => server.close(),
  rotate: () => (handler = createHandler()),
  leave: () => (account.groups = []),
  disable: () => (account.enabled = false),
};
for await (const command of createInterface({ input: process.stdin })) {
  await commands[command]();
  console.log(command);
}
process.exit();
