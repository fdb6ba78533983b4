import { type Clock, pause, systemClock } from "@quorate/runtime";
import {
  describeValue,
  is,
  messageOf,
  type OptionRules,
  required,
} from "@quorate/runtime/options/internal";
import { type Transport, TransportError } from "@quorate/transport";
import { wasNotSent } from "@quorate/transport/internal";
import { type Tally, tally } from "./core/read-quorum.ts";
import { majorityOf } from "./core/recovery.ts";
import { type Context, contextOf, find, merge, NO_VERSIONS } from "./core/versions.ts";
import { CONTEXT } from "./encoded-changes.ts";
import { LeaderlessError, UnavailableError, validate } from "./leaderless-error.ts";
import { mergeKeyPages, readKeyPage } from "./list-keys.ts";
import { clientMetrics, type LeaderlessClientMetrics } from "./metrics.ts";
import type { Standing, WriteRequest } from "./protocol.ts";
import { NODES, RemoteNodes } from "./remote-nodes.ts";

/** Options for `createLeaderlessClient`. */
export interface LeaderlessClientOptions {
  /**
   * Names of all nodes. Writes go to the first one that is reachable. Pass a function if the
   * membership changes.
   */
  readonly nodes: readonly string[] | (() => readonly string[]);
  /**
   * Name of the store, as given to its nodes.
   *
   * @default "store"
   */
  readonly name?: string;
  /**
   * Default for `CallOptions.copies`.
   *
   * @default a majority of `nodes`, or of the nodes' own list if that is longer
   */
  readonly copies?: number;
  /**
   * Time that a call waits for its `copies`, in ms. A write waits twice as long for a node that
   * does not respond.
   *
   * @default 2_000
   */
  readonly timeoutMs?: number;
  /**
   * Merges concurrent values into one. The result must not depend on their order.
   *
   * @default `get` returns all values
   */
  readonly resolve?: (values: readonly Uint8Array[]) => Uint8Array;
}

/** Options for one read or write. */
export interface CallOptions {
  /**
   * Number of nodes that must respond to a read, or persist a write. Fewer are faster and more
   * available; more miss fewer writes. Above the number of nodes, reads throw and writes are
   * `unknown`. The minimum is 1.
   */
  readonly copies?: number;
}

/** The result of a read. */
export interface ReadResult {
  /** No value if the key does not exist, and several (siblings) after concurrent writes. */
  readonly values: readonly Uint8Array[];
  /** Pass this to `put` or `delete` of the same key to replace these values. */
  readonly context: string;
}

/**
 * The outcome of a write.
 *
 * - `written`: the write is on the disks of the requested number of nodes.
 * - `unknown`: fewer nodes confirmed it, perhaps none. A node that has it passes it to the others.
 * - `rejected`: no node has the write, and none will.
 *
 * The `reason` of a rejected write is one of:
 *
 * - `unavailable`: no node was reachable.
 * - `full`: the node is at `maxBytes` or `maxValues`, or the key would exceed 1,000 siblings or the
 *   transport's `maxMessageBytes`. Writes at different nodes can add up to more than the limits for
 *   one key. Such a key can still be read, synced and replaced.
 * - `too-large`: the key and value alone, with about 1 kB of overhead, exceed `maxMessageBytes`.
 */
export type WriteOutcome =
  | { readonly kind: "written" | "unknown"; readonly copies: number }
  | { readonly kind: "rejected"; readonly reason: "full" | "too-large" | "unavailable" };

interface Dependencies {
  readonly transport: Transport;
  readonly clock?: Clock;
}

interface WriteOptions extends CallOptions {
  readonly context?: string;
}

/** A response and the node that sent it. */
type From<Response> = Response & { readonly node: string };

/** Pause before a read is repeated because some of the responding nodes are recovering. */
const RECOVERY_POLL_MS = 50;

const COPIES = is.number({ min: 1 });
const OPTION_RULES: OptionRules<LeaderlessClientOptions> = {
  nodes: required(NODES),
  name: is.string,
  copies: COPIES,
  timeoutMs: is.positiveNumber,
  resolve: is.function,
};
// Callers pass a node's dependencies to a client, and the result of a read as write options.
const DEPENDENCY_RULES: OptionRules<Dependencies & { random?: unknown; fileSystem?: unknown }> = {
  transport: required(is.transport("request")),
  clock: is.clock("setTimer"),
  random: is.anything,
  fileSystem: is.anything,
};
const READ_RULES: OptionRules<CallOptions> = { copies: COPIES };
const WRITE_RULES: OptionRules<WriteOptions & { values?: unknown }> = {
  copies: COPIES,
  context: is.string,
  values: is.anything,
};
const READ_CONTEXT = { ...is.string, expected: "the context of a get, whose values are deleted" };
const VALUE = is.either(is.string, is.bytes);

/**
 * Creates a client. It holds no resources, so it needs no `stop`.
 *
 * @throws {LeaderlessError} `invalid-option`.
 */
export function createLeaderlessClient(
  options: LeaderlessClientOptions,
  dependencies: { readonly transport: Transport; readonly clock?: Clock },
): LeaderlessClient {
  return new LeaderlessClient(options, dependencies);
}

/** Reads and writes keys. Every method rejects with a `LeaderlessError` on an invalid argument. */
export class LeaderlessClient {
  /** @internal */
  readonly remote: RemoteNodes;
  readonly #options: LeaderlessClientOptions & { readonly timeoutMs: number };
  readonly #clock: Clock;
  /** Nodes whose last request failed. Writes try them last. */
  readonly #unresponsive = new Set<string>();
  readonly #counts = { reads: 0, failedReads: 0, writes: 0, unknownWrites: 0, rejectedWrites: 0 };

  constructor(
    options: LeaderlessClientOptions,
    dependencies: { readonly transport: Transport; readonly clock?: Clock },
  ) {
    const [checked, { transport, clock }] = validate.withDependencies<
      LeaderlessClientOptions,
      Dependencies
    >("createLeaderlessClient", options, OPTION_RULES, dependencies, DEPENDENCY_RULES);
    this.#options = { timeoutMs: 2_000, ...checked };
    this.#clock = clock ?? systemClock;
    this.remote = new RemoteNodes(this.#options, transport, { timeoutMs: this.#options.timeoutMs });
  }

  /**
   * Reads a key from `copies` nodes, merges their values, and repairs the nodes that were behind.
   *
   * @throws {UnavailableError} Too few nodes responded in time.
   */
  async get(key: string, options?: CallOptions): Promise<ReadResult> {
    key = checkedKey(key);
    const { copies = this.#options.copies } = validate.options("get", options, READ_RULES);
    const responses = await this.readQuorum(copies, (node) => this.remote.get(node, key));
    const versions = responses.reduce(merge, NO_VERSIONS);
    const { siblings } = versions;
    const clusterId = responses.find((response) => response.clusterId)?.clusterId;
    for (const response of responses) {
      // Read repair. A dot is the ID of a write, so these are the values that the node is missing.
      // With none missing, a different count means that it still has replaced values.
      const dots = siblings.map(({ dot }) => dot).filter((dot) => !find(response, dot));
      if (dots.length === 0 && response.siblings.length === siblings.length) continue;
      this.remote.repair(response.node, { key, dots, versions }, clusterId).catch(() => {});
    }
    const context = JSON.stringify(contextOf(siblings));
    const values = siblings.map(({ value }) => value);
    const { resolve } = this.#options;
    return { values: resolve && values.length > 1 ? [resolve(values)] : values, context };
  }

  /**
   * Lists the keys that have a value, each once and in no useful order. It reads them in pages of
   * about 1,000, each from `copies` nodes, and sees what a `get` would see at that time. Keys may
   * be written and deleted during the iteration, which may or may not list them.
   *
   * @throws {UnavailableError} Too few nodes responded in time for a page.
   */
  async *keys(options?: CallOptions): AsyncGenerator<string, void, undefined> {
    const { copies } = validate.options("keys", options, READ_RULES);
    let after: string | undefined;
    do {
      const start = after;
      const pages = await this.readQuorum(copies ?? this.#options.copies, (node) =>
        readKeyPage(this.remote, node, start),
      );
      const { keys, end } = mergeKeyPages(pages);
      yield* keys;
      after = end;
    } while (after !== undefined);
  }

  /**
   * Writes a value.
   *
   * @param options.context The context of a `get` of this key. The write replaces the values that
   * the read returned. Without a context, the value is added as a sibling.
   */
  async put(
    key: string,
    value: Uint8Array | string,
    options?: CallOptions & { readonly context?: string },
  ): Promise<WriteOutcome> {
    validate.argument("value", value, VALUE);
    // A failover encodes the value again, when the caller may have reused its buffer.
    const bytes =
      typeof value === "string"
        ? Buffer.from(value)
        : Buffer.from(new Uint8Array(value.buffer, value.byteOffset, value.byteLength));
    return this.#write(key, bytes, validate.options("put", options, WRITE_RULES));
  }

  /**
   * Deletes the values that the read with this `context` returned. Concurrent writes survive.
   *
   * @throws {LeaderlessError} `invalid-option` without a `context`.
   */
  async delete(
    key: string,
    options: CallOptions & { readonly context: string },
  ): Promise<WriteOutcome> {
    const checked = validate.options<WriteOptions>("delete", options, WRITE_RULES);
    validate.argument("context", checked.context, READ_CONTEXT);
    return this.#write(key, undefined, checked);
  }

  /** Returns this client's counters. */
  metrics(): LeaderlessClientMetrics {
    return clientMetrics(this.#counts);
  }

  /**
   * Sends a request to all nodes, and resolves when the responses form a read quorum.
   *
   * @param wanted The number of nodes, or undefined for a majority.
   * @internal
   */
  async readQuorum<Response extends Standing>(
    wanted: number | undefined,
    request: (node: string) => Promise<Response>,
  ): Promise<readonly From<Response>[]> {
    this.#counts.reads++;
    const deadline = this.#clock.now() + this.#options.timeoutMs;
    for (;;) {
      const listed = this.remote.names;
      const { responses, copies, nodes, isQuorum, failure } = await this.#collect(
        listed,
        wanted,
        deadline,
        request,
      );
      if (isQuorum) return responses;
      if (responses.length < copies) {
        const reasons = [`${responses.length} of the required ${copies} nodes responded in time`];
        if (failure) reasons.push(failure);
        if (nodes > listed.length) {
          reasons.push(
            `the store has ${nodes} nodes, so add the others to nodes: ${listed.join(", ")}`,
          );
        }
        this.#counts.failedReads++;
        throw new UnavailableError(reasons.join("; "));
      }
      // Enough nodes responded, but some are recovering: they started with an empty disk and may
      // miss writes. A read from a minority prefers availability, so it accepts them.
      if (copies < majorityOf(nodes)) return responses;
      if (this.#clock.now() + RECOVERY_POLL_MS >= deadline) {
        const names = responses.flatMap(({ node, recovering }) => (recovering ? [node] : []));
        this.#counts.failedReads++;
        throw new UnavailableError(
          `${responses.length - names.length} of the required ${copies} nodes are ready; ` +
            `${names.join(", ")} started with an empty disk and must first reach the other nodes`,
        );
      }
      await pause(this.#clock, RECOVERY_POLL_MS);
    }
  }

  async #collect<Response extends Standing>(
    nodes: readonly string[],
    copies: number | undefined,
    deadline: number,
    request: (node: string) => Promise<Response>,
  ): Promise<Tally<From<Response>> & { readonly failure: string | undefined }> {
    const responses: From<Response>[] = [];
    let failure: string | undefined;
    const { promise: quorum, resolve: onQuorum } = Promise.withResolvers<void>();
    const requests = nodes.map(async (node) => {
      try {
        responses.push({ ...(await request(node)), node });
        this.#unresponsive.delete(node);
        if (tally(responses, copies, nodes.length).isQuorum) onQuorum();
      } catch (error) {
        this.#unresponsive.add(node);
        failure = `${node} failed: ${messageOf(error)}`;
      }
    });
    const finished = Promise.race([quorum, Promise.all(requests)]);
    await pause(this.#clock, deadline - this.#clock.now(), [], finished);
    const counted = tally(responses, copies, nodes.length);
    const foreign = responses.find((response) => !counted.responses.includes(response));
    if (foreign) failure = `${foreign.node} has the data of another cluster`;
    return { ...counted, failure };
  }

  async #write(
    key: string,
    value: Uint8Array | undefined,
    { context = "{}", copies = this.#options.copies }: WriteOptions,
  ): Promise<WriteOutcome> {
    const request: WriteRequest = {
      kind: "write",
      key: checkedKey(key),
      value,
      context: checkedContext(context),
      copies: copies ?? majorityOf(this.remote.names.length),
      needsMajority: copies === undefined,
      timeoutMs: this.#options.timeoutMs,
    };
    if (value && value.length > this.remote.maxMessageBytes) {
      return this.#counted({ kind: "rejected", reason: "too-large" });
    }
    const rank = (node: string): number => Number(this.#unresponsive.has(node));
    for (const node of this.remote.names.toSorted((a, b) => rank(a) - rank(b))) {
      try {
        const response = await this.remote.write(node, request);
        this.#unresponsive.delete(node);
        if (response.kind === "full") {
          return this.#counted({
            kind: "rejected",
            reason: response.isTooLarge ? "too-large" : "full",
          });
        }
        const needed = copies ?? Math.max(request.copies, majorityOf(response.nodes ?? 1));
        const isWritten = response.copies >= needed;
        return this.#counted({ kind: isWritten ? "written" : "unknown", copies: response.copies });
      } catch (error) {
        const code = error instanceof TransportError ? error.code : "";
        if (code === "too-large") return this.#counted({ kind: "rejected", reason: code });
        this.#unresponsive.add(node);
        if (!wasNotSent(error)) return this.#counted({ kind: "unknown", copies: 0 });
      }
    }
    return this.#counted({ kind: "rejected", reason: "unavailable" });
  }

  #counted(outcome: WriteOutcome): WriteOutcome {
    this.#counts.writes++;
    if (outcome.kind === "unknown") this.#counts.unknownWrites++;
    if (outcome.kind === "rejected") this.#counts.rejectedWrites++;
    return outcome;
  }
}

/** JavaScript programs use numeric IDs as keys, so a number stands for its decimal string. */
function checkedKey(key: unknown): string {
  if (!Number.isFinite(key)) validate.argument("key", key, is.string);
  return String(key);
}

function checkedContext(text: string): Context {
  try {
    const context: unknown = JSON.parse(text);
    if (CONTEXT.accepts(context)) return context as Context;
  } catch {
    // Reported below.
  }
  const message = `context must be the context that get returned, not ${describeValue(text)}`;
  throw new LeaderlessError("invalid-option", message);
}
