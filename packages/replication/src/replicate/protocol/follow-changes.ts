/** The loop behind `changes()`, on a node or a client. */
import type { Clock } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { ReplicationError, validate } from "../../replication-error.ts";
import { POSITION_RULE } from "../entries/position.ts";
import { type Change, unpack } from "../history/change.ts";
import type { Problem, Reply } from "./client-protocol.ts";

/** Options for `changes`. */
export interface ChangesOptions {
  /**
   * The position of the last change that you have, or `"now"`.
   *
   * @default the start of the stored history
   */
  readonly after?: string | undefined;
  /** Ends the iteration, which throws its reason. @default none */
  readonly signal?: AbortSignal | undefined;
}

/** An endless sequence of changes. Each iteration starts at `after`. */
export interface Changes<C = Change> extends AsyncIterable<C> {
  /** Yields the same changes, as many at a time as have arrived together. */
  batches(): AsyncIterable<C[]>;
}

/** The type of the events, which `defineState` records among the queries. */
export type EventOf<Q> = Q extends { readonly "~events": { readonly typeOfEvents: infer Event } }
  ? Event
  : unknown;

/** The nodes of a client, or a node itself. */
export interface ChangeSource {
  /** Makes one attempt. Never rejects. */
  readonly send: (after: string | undefined, signal: AbortSignal | undefined) => Promise<Reply>;
  /** Returns a function that waits before a retry. */
  readonly retries: () => () => Promise<void>;
  /** The reason for a timeout, given that of the last attempt. */
  readonly problem: (last: Problem) => Problem;
  /** @throws {ReplicationError} `stopped`. */
  readonly requireRunning: () => void;
  readonly timeoutMs: number;
  readonly clock: Clock;
}

const RULES: OptionRules<ChangesOptions> = {
  after: is.either(POSITION_RULE, is.oneOf("now")),
  signal: is.abortSignal,
};

/** @throws {ReplicationError} `invalid-option`. */
export function followChanges(source: ChangeSource, given: ChangesOptions | undefined): Changes {
  const { after: start, signal } = validate.options("changes", given, RULES);
  async function* batches(): AsyncGenerator<Change[]> {
    for (let after = start; ;) {
      const page = await outsideTraces(() => nextPage(source, after, signal));
      const seen = after === "now" ? "" : (after ?? "");
      const changes = page.changes.flatMap((packed, at) =>
        at === 0 ? unpack(packed).filter(({ position }) => position > seen) : unpack(packed),
      );
      after = page.upTo;
      if (changes.length > 0) yield changes;
    }
  }
  return {
    batches,
    async *[Symbol.asyncIterator]() {
      for await (const batch of batches()) {
        for (const change of batch) {
          signal?.throwIfAborted();
          yield change;
        }
      }
    },
  };
}

async function nextPage(
  source: ChangeSource,
  after: string | undefined,
  signal: AbortSignal | undefined,
): Promise<Extract<Reply, { kind: "feed" }>> {
  const { clock, timeoutMs } = source;
  const keepAlive = clock.setTimer(Infinity, () => {});
  let deadlineMs: number | undefined;
  try {
    for (const wait = source.retries(); ; await wait()) {
      signal?.throwIfAborted();
      source.requireRunning();
      const reply = await source.send(after, signal);
      signal?.throwIfAborted();
      if (reply.kind === "feed") return reply;
      source.requireRunning();
      const { problem } = reply as Extract<Reply, { problem: Problem }>;
      if (reply.kind === "rejected") throw new ReplicationError(problem.code, problem.message);
      deadlineMs ??= clock.now() + timeoutMs;
      if (clock.now() < deadlineMs) continue;
      const { code, message } = source.problem(problem);
      throw new ReplicationError(code, `cannot read the changes: ${message}`);
    }
  } finally {
    keepAlive.cancel();
  }
}
