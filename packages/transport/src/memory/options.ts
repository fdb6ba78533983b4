import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { checkedLimits, LIMIT_RULES, type LimitOptions } from "../session/limit-options.ts";
import type { SessionLimits } from "../session/session-context.ts";
import { DEFAULT_FLUSH_TIMEOUT_MS } from "../session/session-transport.ts";
import { MAX_TIMEOUT_MS, validate } from "../validate.ts";

/** Options for `createMemoryNetwork`. The limits apply to each of its transports. */
export interface MemoryNetworkOptions extends LimitOptions {
  /**
   * Delay of each frame, chosen uniformly from this range. Frames still arrive in order.
   *
   * @default { min: 0, max: 0 }
   */
  readonly latencyMs?: { readonly min: number; readonly max: number };
  /**
   * Longest time that `stop()` waits for accepted requests and streams to finish, before it flushes.
   * New ones are rejected in the meantime, and are safe to retry. Measured on the network's clock.
   *
   * @default 0
   */
  readonly drainTimeoutMs?: number;
  /**
   * When a transport stops, its frames that would arrive within this time are delivered. They are
   * delivered immediately, so `stop()` never waits for the clock. 0 drops them, as a crash would.
   *
   * @default 1_000
   */
  readonly flushTimeoutMs?: number;
}

/** The options with their defaults applied. */
export interface CheckedMemoryOptions {
  readonly limits: SessionLimits;
  readonly latencyMs: { readonly min: number; readonly max: number };
  readonly drainTimeoutMs: number;
  readonly flushTimeoutMs: number;
}

const RULES: OptionRules<MemoryNetworkOptions> = {
  ...LIMIT_RULES,
  latencyMs: is.options<{ min: number; max: number }>({
    min: required(is.number({ min: 0 })),
    max: required(is.number({ min: 0 })),
  }),
  drainTimeoutMs: is.integer({ min: 0, max: MAX_TIMEOUT_MS }),
  flushTimeoutMs: is.integer({ min: 0, max: MAX_TIMEOUT_MS }),
};

/** Validates the options and applies the defaults. @throws {TransportError} `invalid-option`. */
export function checkedMemoryOptions(given: MemoryNetworkOptions): CheckedMemoryOptions {
  const options = validate.options("createMemoryNetwork", given, RULES);
  const { min, max } = options.latencyMs ?? { min: 0, max: 0 };
  validate.argument("latencyMs.max", max, is.number({ min }));
  return {
    limits: checkedLimits(options),
    latencyMs: { min, max },
    drainTimeoutMs: options.drainTimeoutMs ?? 0,
    flushTimeoutMs: options.flushTimeoutMs ?? DEFAULT_FLUSH_TIMEOUT_MS,
  };
}
