import { emitWarning } from "@quorate/runtime/internal";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { validate } from "../load-balancer-error.ts";

/** Options for `resolveEndpoints`. */
export interface ResolveEndpointsOptions {
  /**
   * The name to query, such as `orders.internal`, or `_http._tcp.orders.internal` for SRV. It is
   * completed with the search domains in /etc/resolv.conf unless it ends with a dot.
   */
  readonly name: string;
  /**
   * The record types to query.
   *
   * - `a`: IPv4 addresses.
   * - `aaaa`: IPv6 addresses.
   * - `any`: both; one of them may be missing.
   * - `srv`: host names with ports, weights and priorities.
   *
   * @default "a"
   */
  readonly records?: "a" | "aaaa" | "any" | "srv";
  /** Port of every endpoint, from 1 to 65535. Required except for SRV records, which have ports. */
  readonly port?: number;
  /**
   * The scheme of each endpoint's `url`.
   *
   * @default "http"
   */
  readonly protocol?: "http" | "https";
  /**
   * Delay between polls, in ms. The records' TTL is not used, because `node:dns` does not report it
   * for every record type. Each delay varies by ±10 %. A failed poll is retried after 1 s, and that
   * delay doubles with each further failure, up to this interval.
   *
   * @default 30000
   */
  readonly intervalMs?: number;
  /**
   * Timeout for one query of the default resolver, in ms. A custom resolver needs its own timeout.
   *
   * @default 5000
   */
  readonly timeoutMs?: number;
  /** Stops polling. The iteration then finishes without an error. */
  readonly signal?: AbortSignal;
  /**
   * Called when a poll fails, or when one record type of `any` fails. The last known records stay
   * in use. `failures` counts consecutive failed polls. If this throws, the iteration rejects.
   * By default, the first failure of each outage is a warning.
   */
  readonly onError?: (error: Error, failures: number) => void;
}

export type PollingOptions = Required<Omit<ResolveEndpointsOptions, "signal">> & {
  readonly signal?: AbortSignal;
};

const PORT = is.integer({ min: 1, max: 65_535 });

const RULES: OptionRules<ResolveEndpointsOptions> = {
  name: required(is.nonEmptyString),
  records: is.oneOf("a", "aaaa", "any", "srv"),
  port: is.anything, // Checked in `validated`, because SRV records ignore it.
  protocol: is.oneOf("http", "https"),
  intervalMs: is.positiveNumber,
  timeoutMs: is.positiveNumber,
  signal: is.abortSignal,
  onError: is.function,
};

/** Validates the options and applies the defaults. */
export function validated(options: ResolveEndpointsOptions): PollingOptions {
  const checked = validate.options("resolveEndpoints", options, RULES);
  if (checked.records !== "srv") validate.argument("port", checked.port, PORT);
  return {
    records: "a",
    port: 0,
    protocol: "http",
    intervalMs: 30_000,
    timeoutMs: 5_000,
    onError: (error, failures) => {
      if (failures > 1) return;
      const message = `cannot resolve ${checked.name}; any known endpoints stay in use: ${error.message}`;
      emitWarning("QUORATE_BALANCER_DNS", message, { host: checked.name, err: error });
    },
    ...checked,
  };
}
