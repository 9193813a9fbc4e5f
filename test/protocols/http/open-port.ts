/** Serves routes as a node without security does. */
import { adminRoutes, serveRoutes } from '../../../src/protocols/http/index.ts';
import { Authorizer } from '../../../src/security/index.ts';

const port = { host: '127.0.0.1', advertised: { host: '127.0.0.1' }, protocol: 'PLAINTEXT', tls: null };
const node = {
  security: { authorizer: new Authorizer({ authorizer: false }, () => null, null), audit: { change: () => undefined } },
  serving: { absenceRefusal: null, listingRefusal: null, lookFor: () => Promise.resolve() },
  options: { config: { admin: port, listeners: [port], adminAllowedHosts: null }, ports: {} },
};

export function openPort(view, actions = {}) {
  const answer = serveRoutes(adminRoutes(view, actions), node);
  return async (request) => answer({ remote: '127.0.0.1:1', headers: {}, ...request });
}
