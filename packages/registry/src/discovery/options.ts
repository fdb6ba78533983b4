import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import type { ProtectionOptions } from "../core/service-view.ts";
import { HEALTH, type Health, isPlainRecord } from "../instance.ts";
import { validate } from "../registry-error.ts";
import { DURATION } from "../registration/options.ts";

/** Options for `Registry.watch`. */
export interface WatchServiceOptions {
  /** Stops the watch. The iteration then finishes without an error. */
  readonly signal?: AbortSignal;
  /**
   * Keeps the last known instances when many expire together. With `false`, an instance is
   * removed as soon as its lease expires.
   *
   * @default enabled
   */
  readonly protection?: ProtectionOptions | false;
  /**
   * Called when the store is unreachable or holds an invalid record. The watch continues. If this
   * throws, the watch stops and the iteration throws the same value. By default, each outage
   * and the first invalid record are a warning.
   */
  readonly onError?: (error: Error) => void;
}

/** Options for `Registry.endpoints`. */
export interface EndpointsOptions extends WatchServiceOptions {
  /**
   * The worst health with which an instance is still included.
   *
   * @default "warning"
   */
  readonly health?: Health;
}

const PROTECTION: Rule = {
  expected: "an object or false",
  accepts: (value) => typeof value === "boolean" || isPlainRecord(value),
};

const PROTECTION_FIELDS = is.options<ProtectionOptions>({ maxMs: DURATION });

export const WATCH_RULES: OptionRules<WatchServiceOptions> = {
  signal: is.abortSignal,
  protection: PROTECTION,
  onError: is.function,
};

export const ENDPOINTS_RULES: OptionRules<EndpointsOptions> = { ...WATCH_RULES, health: HEALTH };

/** Validates the `protection` option and applies its defaults. Undefined means disabled. */
export function protectionSettings(
  protection: ProtectionOptions | false = {},
): Required<ProtectionOptions> | undefined {
  if (protection === false) return undefined;
  if (isPlainRecord(protection)) validate.argument("protection", protection, PROTECTION_FIELDS);
  const { maxMs = 600_000 }: ProtectionOptions = protection;
  return { maxMs };
}
