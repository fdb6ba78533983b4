/** A server that can receive requests. Two objects with the same `id` are the same endpoint. */
export interface Endpoint {
  /**
   * A unique ID of at most 1,024 characters. Hashing, affinity and metrics identify the endpoint by
   * it, so omit secrets.
   */
  readonly id: string;
  /**
   * The origin for HTTP: scheme, host and port. It takes precedence over `host` and `port`. With a
   * path, the dispatcher and the proxy treat the endpoint as one that refuses connections. They
   * send credentials in the URL with Basic authentication, unless a request has `Authorization`.
   */
  readonly url?: string;
  /** A name or an IP address, without a scheme or port. */
  readonly host: string;
  readonly port: number;
  /**
   * Relative capacity, a finite number of at least 0. An endpoint with weight 2 is expected to
   * handle twice the load of one with weight 1. Weight 0 drains the endpoint: it receives no new
   * requests unless no endpoint with a positive weight is healthy.
   *
   * @default 1
   */
  readonly weight?: number;
  /** The availability zone, which is compared with the `localZone` option. */
  readonly zone?: string;
  /**
   * A non-negative integer, where 0 is the most preferred. Traffic spills over to the next priority
   * as endpoints become unhealthy.
   *
   * @default 0
   */
  readonly priority?: number;
  readonly metadata?: Readonly<Record<string, string>>;
}

/**
 * The state of an endpoint. Unhealthy and ejected endpoints receive requests only in panic mode, or
 * as a retry that has no healthy endpoint left to try.
 *
 * - `healthy`: receives requests.
 * - `unhealthy`: failed its active health checks.
 * - `ejected`: temporarily removed by outlier detection.
 * - `draining`: was removed or has weight 0, and is finishing its requests. With weight 0, it
 *   receives new ones only if no other endpoint is healthy.
 */
export type EndpointState = "healthy" | "unhealthy" | "ejected" | "draining";

/**
 * The positive weight that policies use. Endpoints with weight 0 compete only with each other, so
 * they all count as 1.
 */
export function weightAsCandidate({ weight = 1 }: Endpoint): number {
  return weight || 1;
}

/** A copy of an endpoint's current state. */
export interface EndpointStatus {
  readonly endpoint: Endpoint;
  readonly state: EndpointState;
  /** Number of picks that are not done yet. */
  readonly inFlight: number;
  /** The effective weight, which is below the configured one during slow start. */
  readonly weight: number;
  /** The policy's latency estimate in ms, or `undefined` if it has none. */
  readonly latencyMs: number | undefined;
  /** The end of the ejection, on the balancer's clock. Present only while ejected. */
  readonly ejectedUntilMs?: number;
  /** Present only if the `circuitBreaker` option is set. */
  readonly circuit?: "closed" | "open" | "half-open";
}
