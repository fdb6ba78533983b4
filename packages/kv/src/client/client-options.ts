import type { BackoffOptions } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import {
  describeValue,
  is,
  type OptionRules,
  required,
  type Rule,
} from "@quorate/runtime/options/internal";
import type { NodeId } from "@quorate/transport";
import { validate } from "../kv-error.ts";
import { STORE_NAME } from "../protocol/store-protocol.ts";

/** Options for `createKvClient`. */
export interface KvClientOptions {
  /**
   * The nodes that serve the store, at least one. The client finds the leader among them. If the
   * membership changes, pass a function; the client calls it whenever it picks a node. If a later
   * call throws or returns no nodes, the client continues with the previous list.
   */
  readonly nodes: readonly NodeId[] | (() => readonly NodeId[]);
  /** Name of the store, as passed to `serveKv` on every node. @default no name */
  readonly store?: string;
  /**
   * Timeout for a call, including all its retries, in ms.
   *
   * @default 5_000
   */
  readonly timeoutMs?: number;
  /**
   * Time after which the client tries another node, in ms, if one is silent or cannot reach its
   * cluster. A node that is receiving the request or sending the reply has until the deadline.
   *
   * @default 1_000
   */
  readonly attemptTimeoutMs?: number;
  /**
   * Maximum number of calls in flight. Further calls wait in a queue until their timeout.
   *
   * Keep it below the log's `maxResultsPerSession`, which is 10,000 by default.
   *
   * @default 1_024
   */
  readonly maxInflight?: number;
  /**
   * Maximum size of the calls that wait because of `maxInflight`: their requests, plus 1 KiB each.
   * Further calls are rejected as `overloaded`. With 0, no call waits.
   *
   * @default 134_217_728
   */
  readonly maxQueuedBytes?: number;
  /**
   * Interval between progress requests on the watch stream, in ms. They detect a partitioned node,
   * and advance the revision at which idle watches would resume.
   *
   * @default 5_000
   */
  readonly watchProgressMs?: number;
  /**
   * Maximum size of the unread events that one watch buffers, in bytes. A single batch may be
   * larger. Further events are fetched from the store's history after the reader has caught up.
   *
   * @default 4_194_304
   * @internal
   */
  readonly watchBufferBytes?: number;
}

/** Options that every call accepts. */
export interface CallOptions {
  /** Aborts the call. */
  readonly signal?: AbortSignal;
  /**
   * Timeout for this call, including all its retries, in ms.
   *
   * @default the client's `timeoutMs`
   */
  readonly timeoutMs?: number;
}

export type ValidatedClientOptions = Required<Omit<KvClientOptions, "nodes" | "store">> & {
  /** Never throws, and never returns an empty list. */
  readonly nodes: () => readonly NodeId[];
  readonly store: string | undefined;
};

/** The bounds of the random delay before a retry, which doubles each time. */
export const RETRY_BACKOFF: BackoffOptions = { minBackoffMs: 10, maxBackoffMs: 250 };

const NODES: Rule = {
  expected: "a non-empty array of node names",
  accepts: (value) =>
    Array.isArray(value) && value.length > 0 && value.every(is.nonEmptyString.accepts),
};

export const CLIENT_OPTION_RULES: OptionRules<KvClientOptions> = {
  nodes: required(is.either(NODES, is.function)),
  store: STORE_NAME,
  timeoutMs: is.positiveNumber,
  attemptTimeoutMs: is.positiveNumber,
  maxInflight: is.integer({ min: 1 }),
  maxQueuedBytes: is.integer({ min: 0 }),
  watchProgressMs: is.positiveNumber,
  watchBufferBytes: is.number({ min: 1, max: Infinity }),
};

/** Validates the options and fills in the defaults. @throws {KvError} `invalid-option`. */
export function validateClientOptions(options: KvClientOptions): ValidatedClientOptions {
  const {
    nodes,
    store,
    timeoutMs = 5_000,
    attemptTimeoutMs = 1_000,
    maxInflight = 1_024,
    maxQueuedBytes = 134_217_728,
    watchProgressMs = 5_000,
    watchBufferBytes = 4_194_304,
  } = validate.options("createKvClient", options, CLIENT_OPTION_RULES);
  return {
    nodes: keepingLastValid(typeof nodes === "function" ? nodes : () => nodes),
    store,
    timeoutMs,
    attemptTimeoutMs,
    maxInflight,
    maxQueuedBytes,
    watchProgressMs,
    watchBufferBytes,
  };
}

/** Later calls happen in retry timers, where an error could not reach any caller. */
function keepingLastValid(nodes: () => readonly NodeId[]): () => readonly NodeId[] {
  const first = nodes();
  validate.argument("nodes()", first, NODES);
  let last = [...first];
  let hasWarned = false;
  return () => {
    try {
      const current = nodes();
      validate.argument("nodes()", current, NODES);
      last = [...current];
    } catch (cause) {
      const detail = cause instanceof Error ? cause.message : describeValue(cause);
      const message = `the kv client keeps its previous node list: ${detail}`;
      if (!hasWarned) emitWarning("QUORATE_KV_NODES", message);
      hasWarned = true;
    }
    return last;
  };
}
