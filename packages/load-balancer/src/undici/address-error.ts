import { emitWarning } from "@quorate/runtime/internal";
import type { Endpoint } from "../endpoint.ts";
import { endpointOrigin } from "../endpoint-origin.ts";

/** The endpoints that have been checked, and whether each has a valid origin. */
const checked = new WeakMap<Endpoint, boolean>();

/**
 * Returns an error if no HTTP request can be sent to the endpoint. The balancer accepts such an
 * endpoint, because `execute` can use any address. A failover usually hides the error from the
 * caller, so the first one for each endpoint object is also a process warning.
 */
export function addressError(endpoint: Endpoint): Error | undefined {
  const known = checked.get(endpoint);
  const isValid = known ?? isHttpOrigin(endpointOrigin(endpoint));
  if (known === undefined) checked.set(endpoint, isValid);
  if (isValid) return undefined;
  // The message omits the value, because a URL can contain a password or token.
  const rule =
    endpoint.url === undefined
      ? "host must be a name or an IP address, without a scheme, port or path"
      : 'url must be an http or https origin without a path or query, such as "http://orders:8080"';
  const message = `cannot send requests to endpoint ${JSON.stringify(endpoint.id)}: its ${rule}`;
  if (known === undefined)
    emitWarning("QUORATE_ENDPOINT_ADDRESS", message, { endpoint: endpoint.id });
  return new Error(message);
}

function isHttpOrigin(origin: string): boolean {
  if (!URL.canParse(origin)) return false;
  const { protocol, pathname, search, hash } = new URL(origin);
  return (protocol === "http:" || protocol === "https:") && pathname + search + hash === "/";
}
