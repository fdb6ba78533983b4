import { is, type OptionRules } from "@quorate/runtime/options/internal";
import type { ByteReader } from "./core/byte-reader.ts";
import type { ByteWriter } from "./core/byte-writer.ts";
import { validate } from "./replication-error.ts";

/**
 * Limits on the session table. A leader writes its limits to the log whenever it opens a session,
 * and every node uses them from that entry on.
 */
export interface SessionOptions {
  /**
   * A session expires after this much log time without a command, in ms. Greater than 0.
   *
   * @default 3_600_000
   */
  readonly sessionTtlMs?: number;
  /**
   * Maximum number of sessions. Opening another one expires the least recently used.
   *
   * @default 10_000
   */
  readonly maxSessions?: number;
  /**
   * Maximum number of results that a session retains for retries. Beyond it the oldest is
   * discarded, and a retry of that command is rejected as `session-expired`. Should be at least the
   * number of commands that one client has in flight.
   *
   * @default 10_000
   */
  readonly maxResultsPerSession?: number;
}

export type SessionLimits = Required<SessionOptions>;

export const SESSION_OPTION_RULES: OptionRules<SessionOptions> = {
  sessionTtlMs: {
    expected: "a number greater than 0",
    accepts: (value) => typeof value === "number" && value > 0,
  },
  maxSessions: is.integer({ min: 1 }),
  maxResultsPerSession: is.integer({ min: 1 }),
};

const DEFAULTS = { sessionTtlMs: 3_600_000, maxSessions: 10_000, maxResultsPerSession: 10_000 };

/** @throws {ReplicationError} `invalid-option`. */
export function validatedSessionOptions(options?: SessionOptions): SessionLimits {
  return { ...DEFAULTS, ...validate.options("sessions", options, SESSION_OPTION_RULES) };
}

export function writeLimits(writer: ByteWriter, limits: SessionLimits): ByteWriter {
  const { sessionTtlMs, maxSessions, maxResultsPerSession } = limits;
  return writer.number(sessionTtlMs).number(maxSessions).number(maxResultsPerSession);
}

export function readLimits(reader: ByteReader): SessionLimits {
  return {
    sessionTtlMs: reader.float(),
    maxSessions: reader.float(),
    maxResultsPerSession: reader.float(),
  };
}
