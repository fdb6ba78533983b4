import type { Dispatcher } from "undici";
import { headerValue, type RawHeaders } from "./raw-handler.ts";

/** Maximum number of origins remembered of each kind. The oldest is evicted first. */
export const MAX_ORIGINS = 10_000;

/**
 * Decides which origins stand for the balanced service.
 *
 * `fetch` and undici's redirect interceptor follow a redirect by dispatching a new request, which
 * carries no mark of its cause. Unless the application lists its origins, an origin is therefore
 * classified by where it first appears: in a request it is a placeholder for the service, and in a
 * `Location` header it is a real host.
 */
export class ServiceOrigins {
  readonly #isListed: boolean;
  readonly #placeholders: Set<string>;
  readonly #redirectTargets = new Set<string>();

  constructor(listed: readonly string[] | undefined) {
    this.#isListed = listed !== undefined;
    this.#placeholders = new Set(listed?.map(normalizeOrigin));
  }

  /** Returns whether a request to `origin` is for the service. */
  includes(origin: string | URL): boolean {
    if (typeof origin === "string" && this.#placeholders.has(origin)) return true;
    const normalized = normalizeOrigin(origin);
    if (this.#isListed) return this.#placeholders.has(normalized);
    if (this.#redirectTargets.has(normalized)) return false;
    remember(this.#placeholders, normalized);
    return true;
  }

  /** Records the target of a redirect. Call it before the caller can see the response. */
  observe(request: Dispatcher.DispatchOptions, status: number, headers: RawHeaders): void {
    if (status < 300 || status > 399 || this.#isListed) return;
    const location = headerValue(headers, "location");
    const base = request.origin === undefined ? undefined : String(request.origin);
    if (location === undefined || !URL.canParse(location, base)) return;
    const { origin, host } = new URL(location, base);
    // A server that redirects to the request's own Host header refers to itself.
    if (this.#placeholders.has(origin) || host === hostHeader(request)) return;
    remember(this.#redirectTargets, origin);
  }
}

/** Lowercases the host and removes a default port. Returns an invalid URL unchanged. */
export function normalizeOrigin(origin: string | URL): string {
  try {
    return new URL(origin).origin;
  } catch {
    return String(origin);
  }
}

function remember(origins: Set<string>, origin: string): void {
  origins.delete(origin);
  origins.add(origin);
  for (const oldest of origins) {
    if (origins.size <= MAX_ORIGINS) return;
    origins.delete(oldest);
  }
}

function hostHeader({ headers }: Dispatcher.DispatchOptions): string | undefined {
  if (!headers) return undefined;
  const entries = Symbol.iterator in headers ? [...headers] : Object.entries(headers);
  return headerValue(entries.flat() as RawHeaders, "host")?.toLowerCase();
}
