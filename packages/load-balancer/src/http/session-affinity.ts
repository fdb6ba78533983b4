import { createHash } from "node:crypto";
import type { IncomingMessage } from "node:http";
import type { LoadBalancer } from "../load-balancer.ts";
import type { Endpoint } from "../endpoint.ts";
import type { PickContext } from "../pick.ts";

/**
 * Sticky sessions, by cookie or by header.
 *
 * - `cookie`: the proxy sets this cookie to a digest of the endpoint's ID, so clients do not see
 *   the ID itself. If the endpoint becomes unhealthy or keeps failing, the session moves to another one.
 * - `header`: the header's value is the request's `hashKey`.
 */
export type SessionAffinity =
  | {
      readonly cookie: string;
      /** Text appended to the cookie's value. @default "; Path=/; HttpOnly; SameSite=Lax" */
      readonly attributes?: string;
    }
  | { readonly header: string };

/** Length of the digest. Two endpoints collide with a probability of 2^-96. */
const DIGEST_BYTES = 12;

/** Maps affinity cookies to endpoints and back. */
export class CookieAffinity {
  readonly #balancer: LoadBalancer;
  readonly #name: string;
  readonly #attributes: string;
  /** IDs of the current endpoints, by cookie value. Rebuilt on the first use after a change. */
  #ids: ReadonlyMap<string, string> | undefined;
  readonly #unsubscribe: () => void;

  constructor(
    balancer: LoadBalancer,
    name: string,
    attributes = "; Path=/; HttpOnly; SameSite=Lax",
  ) {
    this.#balancer = balancer;
    this.#name = name;
    this.#attributes = attributes;
    this.#unsubscribe = balancer.onChange(({ type }) => {
      if (type === "added" || type === "removed") this.#ids = undefined;
    });
  }

  close(): void {
    this.#unsubscribe();
  }

  /** Returns the ID of the endpoint that the request's cookie names, if it still exists. */
  endpointId(request: IncomingMessage): string | undefined {
    const { cookie } = request.headers;
    if (cookie === undefined) return undefined;
    this.#ids ??= new Map(this.#balancer.endpoints.map(({ endpoint: { id } }) => [digest(id), id]));
    for (const pair of cookie.split(";")) {
      const at = pair.indexOf("=");
      if (pair.slice(0, at).trim() === this.#name) return this.#ids.get(pair.slice(at + 1).trim());
    }
    return undefined;
  }

  /** Returns a Set-Cookie value, unless the client's cookie already names this endpoint. */
  setCookie(stickyId: string | undefined, { id }: Endpoint): string | undefined {
    return id === stickyId ? undefined : `${this.#name}=${digest(id)}${this.#attributes}`;
  }
}

/** Returns the header's value as a hash key, if the request has that header. */
export function headerAffinity(header: string, request: IncomingMessage): PickContext | undefined {
  const value = request.headers[header.toLowerCase()];
  return value === undefined ? undefined : { hashKey: String(value) };
}

function digest(id: string): string {
  return createHash("sha256").update(id).digest().subarray(0, DIGEST_BYTES).toString("base64url");
}
