import type { Clock } from "@quorate/runtime";
import { ByteWriter } from "../core/byte-writer.ts";
import { encodeLogCommand, type LogCommand, writeLogCommand } from "../log-command.ts";
import type { Outcome } from "../outcome.ts";
import type { ForwardOptions, WaitOptions } from "../replicated-log.ts";
import { requireSession } from "../session.ts";
import type { Counters } from "./counters.ts";
import type { ReadsAndSnapshots } from "./consensus-core.ts";
import type { Forwarding } from "./forwarding.ts";
import { DEFAULT_TIMEOUT_MS, requireTimeout } from "./node-options.ts";
import { type ProposalOutcome, type Proposals, rejected } from "./proposals.ts";

/** Larger commands are encoded in memory of their own, so that little is kept. */
const SCRATCH_BYTES = 4 * 1_024;

/** What there is of a node while it runs. */
interface Running {
  readonly engine: {
    readonly core: ReadsAndSnapshots;
    readonly pendingBytes: number;
    toBeWritten(bytes: number): void;
    input<T>(give: (core: ReadsAndSnapshots) => T): T | undefined;
  };
  readonly forwarding: Forwarding;
}

interface Parts {
  readonly running: () => Running | undefined;
  readonly proposals: Proposals;
  readonly counters: Counters;
  readonly clock: Clock;
  readonly maxUncommittedBytes: number;
}

/** Gives callers' commands to the core, or to the node that leads. */
export class Proposer {
  readonly #parts: Parts;
  readonly #scratch = new ByteWriter(SCRATCH_BYTES);

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  propose<R extends Uint8Array | number>(
    entry: LogCommand,
    options: WaitOptions & ForwardOptions,
    inCallersTerms: (outcome: ProposalOutcome) => Outcome<R>,
  ): Promise<Outcome<R>> {
    const { forward = false, timeoutMs = DEFAULT_TIMEOUT_MS } = options;
    const forwarding = forward ? this.#parts.running()?.forwarding : undefined;
    if (!forwarding) return this.#proposeHere(entry, options, inCallersTerms);
    return forwarding.propose(entry, { ...options, timeoutMs }, (leftMs) =>
      this.#proposeHere(entry, { ...options, timeoutMs: leftMs }, inCallersTerms),
    );
  }

  #proposeHere<R>(
    entry: LogCommand,
    { signal, timeoutMs = DEFAULT_TIMEOUT_MS }: WaitOptions,
    inCallersTerms: (outcome: ProposalOutcome) => Outcome<R>,
  ): Promise<Outcome<R>> {
    return new Promise((resolve) => {
      signal?.throwIfAborted();
      if (entry.kind === "session") requireSession(entry.session);
      requireTimeout(timeoutMs);
      const settle = (outcome: ProposalOutcome): void => resolve(inCallersTerms(outcome));
      const { running, maxUncommittedBytes, counters, clock, proposals } = this.#parts;
      const engine = running()?.engine;
      if (!engine) return settle(rejected("stopped"));
      const payload = this.#encode(entry);
      // What is committed already may wait for this node's own disk still.
      const { pendingBytes } = engine;
      const isBehind = pendingBytes > 0 && pendingBytes + payload.length > maxUncommittedBytes;
      const session = entry.kind === "session" ? entry.session : undefined;
      const { leader, term } = engine.core.server;
      const proposal = { term, deadlineMs: clock.now() + timeoutMs, session, settle };
      const place = session && proposals.placeOf(session);
      if (place !== undefined) return proposals.add(place, proposal, signal);
      const index = engine.input((core) =>
        isBehind && core.server.leader === core.server.id
          ? "overloaded"
          : core.propose(payload, timeoutMs),
      );
      if (index === undefined) return settle(rejected("not-leader", leader));
      if (index === "overloaded") return settle(rejected("overloaded"));
      engine.toBeWritten(payload.length);
      counters.proposals++;
      proposals.add(index, proposal, signal);
    });
  }

  /** Valid until the next call: a core copies it into its log's entry. */
  #encode(entry: LogCommand): Uint8Array {
    if (entry.kind !== "open-session" && entry.command.length > SCRATCH_BYTES / 2) {
      return encodeLogCommand(entry);
    }
    this.#scratch.cutTo(0);
    writeLogCommand(this.#scratch, entry);
    return this.#scratch.since(0);
  }
}
