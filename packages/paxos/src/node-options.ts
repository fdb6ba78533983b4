import { is, type OptionRules, required, type Rule } from "@quorate/runtime/options/internal";
import { PaxosError, validate } from "./paxos-error.ts";

/* Validation of the options and dependencies that the Synod and the register have in common. */

interface NodeOptions {
  readonly directory: string;
  readonly bootstrap?: boolean;
  readonly name?: string;
  readonly retransmitMs?: number;
  readonly minBackoffMs?: number;
  readonly maxBackoffMs?: number;
  readonly maxValueBytes?: number;
}

interface StorageOptions extends Pick<NodeOptions, "directory" | "bootstrap"> {
  readonly nodeId: string;
}

interface NodeDependencies {
  readonly transport: object;
  readonly storage?: object;
  readonly clock?: object;
  readonly random?: object;
}

/** Leaves space for the rest of a record below the write-ahead log's limit of 64 MiB. */
const MAX_VALUE_BYTES = 60 * 1024 * 1024;

export const POSITIVE_INTEGER: Rule = is.integer({ min: 1 });

export const NODE_RULES: OptionRules<NodeOptions> = {
  directory: required(is.nonEmptyString),
  bootstrap: is.boolean,
  // The name becomes part of a protocol name, so it has no slash and fits any transport.
  name: {
    expected: "1 to 64 letters, digits, dots, underscores or hyphens",
    accepts: (name) => typeof name === "string" && /^[\w.-]{1,64}$/.test(name),
  },
  retransmitMs: POSITIVE_INTEGER,
  minBackoffMs: POSITIVE_INTEGER,
  maxBackoffMs: POSITIVE_INTEGER,
  maxValueBytes: is.integer({ min: 1, max: MAX_VALUE_BYTES }),
};

export const STORAGE_RULES: OptionRules<StorageOptions> = {
  directory: NODE_RULES.directory,
  nodeId: required(is.nonEmptyString),
  bootstrap: NODE_RULES.bootstrap,
};

const DEPENDENCY_RULES: OptionRules<NodeDependencies> = {
  transport: required(is.transport("send", "onMessage")),
  storage: is.object("an object with the methods load, persist, saveIdentity and close", [
    "load",
    "persist",
    "saveIdentity",
    "close",
  ]),
  clock: is.clock(),
  random: is.random("next", "fork"),
};

export function validateDependencies(owner: string, dependencies: NodeDependencies): void {
  validate.options(owner, dependencies, DEPENDENCY_RULES);
}

/**
 * Checks the rules that involve more than one value.
 *
 * @param maxPayloadBytes The largest value that fits into one message of the transport.
 */
export function requireConsistent(
  options: Required<Omit<NodeOptions, "bootstrap">>,
  maxPayloadBytes: number,
): void {
  const { minBackoffMs, maxBackoffMs, maxValueBytes } = options;
  if (minBackoffMs > maxBackoffMs) {
    const message = `minBackoffMs (${minBackoffMs}) must be at most maxBackoffMs (${maxBackoffMs})`;
    throw new PaxosError("invalid-option", message);
  }
  if (maxValueBytes > maxPayloadBytes) {
    throw new PaxosError(
      "invalid-option",
      `maxValueBytes must be at most ${maxPayloadBytes} to fit the transport's maxMessageBytes, ` +
        `not ${maxValueBytes}`,
    );
  }
}
