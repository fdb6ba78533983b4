import { is, type OptionRules, required, type Rule } from "@quorate/runtime/options/internal";

/**
 * The health of an instance or of one check.
 *
 * - `passing`: can receive requests.
 * - `warning`: can receive requests, but needs attention.
 * - `critical`: should not receive requests.
 */
export type Health = "passing" | "warning" | "critical";

/** The description of an instance that a process registers. */
export interface ServiceInstance {
  /** Service name: 1 to 64 letters, digits, dots, underscores and hyphens. */
  readonly service: string;
  /** Unique within the service: 1 to 128 letters, digits and the characters `._:@-`. */
  readonly id: string;
  /** Host name or address at which clients can reach the instance, without a scheme or port. */
  readonly host: string;
  /** From 1 to 65535. */
  readonly port: number;
  /**
   * Origin of an HTTP service: scheme, host and port. A path is stored too, but the load balancer's
   * dispatcher and proxy cannot use such an instance.
   */
  readonly url?: string;
  /** Relative share of requests. With 0, the instance is used only if no other is healthy. */
  readonly weight?: number;
  /** Availability zone, for zone-aware load balancing. */
  readonly zone?: string;
  /** Failover tier: an integer from 0, where 0 is the most preferred. */
  readonly priority?: number;
  /** Version of the application, in any format. */
  readonly version?: string;
  /**
   * Application data. The whole instance is limited to 64 KiB of JSON. Do not include secrets,
   * because every client of the store can read them.
   */
  readonly metadata?: Readonly<Record<string, string>>;
}

/** The current result of a health check, or the health that the process reported. */
export interface CheckReport {
  readonly health: Health;
  /** The reason, truncated to 200 characters. */
  readonly note: string;
}

/** A registered instance with its health. */
export interface Instance extends ServiceInstance {
  /** The worst health in `checks`. */
  readonly health: Health;
  /** Reports by check name. `self` holds the value passed to `Registration.report`. */
  readonly checks: Readonly<Record<string, CheckReport>>;
}

const MAX_NOTE_CHARACTERS = 200;

export const HEALTH: Rule = is.oneOf("passing", "warning", "critical");
export const SERVICE: Rule = matching(
  /^[\w.-]{1,64}$/,
  '1 to 64 letters, digits, ".", "_" and "-"',
);

/** Earlier versions registered hosts with a scheme or port, and their records must stay visible. */
export const STORED_HOST: Rule = matching(/^\S+$/, "a name or address");
/** An IPv6 address has at least two colons, so it has a port only after brackets. */
const SCHEME_OR_PORT = /:\/\/|^(?:[^:]*|\[.*\]):\d+$/;

export const INSTANCE_RULES: OptionRules<ServiceInstance> = {
  service: required(SERVICE),
  id: required(matching(/^[\w.:@-]{1,128}$/, '1 to 128 letters, digits and "._:@-"')),
  host: required({
    expected: "a name or address that clients can reach, without a scheme or port",
    accepts: (value) => STORED_HOST.accepts(value) && !SCHEME_OR_PORT.test(value as string),
  }),
  port: required(is.integer({ min: 1, max: 65_535 })),
  url: is.string,
  weight: is.number({ min: 0 }),
  zone: is.string,
  priority: is.integer({ min: 0 }),
  version: is.string,
  metadata: {
    expected: "an object whose values are strings",
    accepts: (value) =>
      isPlainRecord(value) &&
      Object.values(value).every((field) => field === undefined || typeof field === "string"),
  },
};

const SEVERITY: Readonly<Record<Health, number>> = { passing: 0, warning: 1, critical: 2 };

export function isWorse(health: Health, other: Health): boolean {
  return SEVERITY[health] > SEVERITY[other];
}

/** Returns the worst health among `reports`, or `passing` if there are none. */
export function worstHealth(reports: Iterable<CheckReport>): Health {
  let worst: Health = "passing";
  for (const { health } of reports) if (isWorse(health, worst)) worst = health;
  return worst;
}

export function checkReport(health: Health, note: string): CheckReport {
  return { health, note: note.slice(0, MAX_NOTE_CHARACTERS) };
}

/** Excludes null, arrays, maps and other built-in objects. */
export function isPlainRecord(value: unknown): value is Record<string, unknown> {
  return Object.prototype.toString.call(value) === "[object Object]";
}

function matching(pattern: RegExp, expected: string): Rule {
  return { expected, accepts: (value) => typeof value === "string" && pattern.test(value) };
}
