/** Validates the arguments of `propose`, `openSession` and `read`, for every kind of log. */
import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import type {
  OpenSessionOptions,
  ProposeOptions,
  ReadOptions,
  WaitOptions,
} from "./replicated-log.ts";
import { validate } from "./replication-error.ts";
import { requireSession } from "./session.ts";

const COMMAND: Rule = {
  expected: "a Uint8Array (encode other values first, for example with TextEncoder)",
  accepts: is.bytes.accepts,
  // Commands are application data, so messages name only the type.
  secret: true,
};
export const WAIT_RULES: OptionRules<WaitOptions> = {
  signal: is.abortSignal,
  timeoutMs: is.number({ min: 0, max: Infinity }),
};
const PROPOSE_RULES: OptionRules<ProposeOptions> = {
  ...WAIT_RULES,
  forward: is.boolean,
  session: is.anything,
};
const OPEN_SESSION_RULES: OptionRules<OpenSessionOptions> = {
  ...WAIT_RULES,
  forward: is.boolean,
  nonce: is.integer({ min: 1 }),
};
const READ_RULES: OptionRules<ReadOptions> = {
  ...WAIT_RULES,
  consistency: is.oneOf("linearizable", "stale"),
};

/** The default of a call's options, which needs neither an allocation nor a check. */
export const NO_OPTIONS: ProposeOptions = Object.freeze({});

/** @throws {ReplicationError} `invalid-option`. */
export function checkPropose(command: Uint8Array, options: ProposeOptions): void {
  validate.argument("command", command, COMMAND);
  if (options === NO_OPTIONS) return;
  checkOptions("propose", options, PROPOSE_RULES);
  if (options.session !== undefined) requireSession(options.session);
}

/** @throws {ReplicationError} `invalid-option`. */
export function checkOpenSession(options: OpenSessionOptions): void {
  checkOptions("openSession", options, OPEN_SESSION_RULES);
}

/** @throws {ReplicationError} `invalid-option`. */
export function checkRead(query: unknown, options: ReadOptions): void {
  validate.argument("query", query, is.function);
  checkOptions("read", options, READ_RULES);
}

/** `validate.options` allocates, so on these hot paths it runs only to report a problem. */
function checkOptions<T extends object>(owner: string, options: T, rules: OptionRules<T>): void {
  if (!isValidLiteral(options, rules)) validate.options(owner, options, rules);
}

function isValidLiteral(options: unknown, rules: Readonly<Record<string, Rule>>): boolean {
  if (!options || Object.getPrototypeOf(options) !== Object.prototype) return false;
  const fields = options as Record<string, unknown>;
  for (const key in fields) {
    const value = fields[key];
    if (value !== undefined && !rules[key]?.accepts?.(value)) return false;
  }
  return true;
}
