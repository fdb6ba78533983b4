import { integerBetween, type Random } from "@quorate/runtime";
import { KeptProposers } from "./kept-proposers.ts";
import { KeyProposer, type KeyProposerParts } from "./key-proposer.ts";
import type { Reply } from "./item.ts";
import type { Operation } from "./operation.ts";
import { Retransmissions } from "./retransmissions.ts";
import { Routes } from "./routes.ts";

/** Limits on the operations in flight and on the cached promises. */
export interface RegisterProposerOptions {
  /** Maximum number of operations in flight or queued. */
  readonly maxOperations: number;
  /** Maximum number of idle keys whose promise and value are cached. */
  readonly maxPromisedKeys: number;
  /** Maximum total size of those values. */
  readonly maxPromisedBytes: number;
}

/**
 * Picks the request ID that an incarnation counts up from. IDs must not repeat after a restart, or
 * a delayed reply to an old query would be taken for the reply to a new one. A forked `random`
 * repeats when the node restarts within one process, so the incarnation moves the start by 2^31
 * IDs.
 */
function firstRequestId(random: Random, incarnation: number): number {
  return integerBetween(random, 1, 2 ** 52) + (incarnation % 2 ** 20) * 2 ** 31;
}

/** Routes operations and replies to one `KeyProposer` per key, and caches recently used ones. */
export class RegisterProposer {
  readonly #options: RegisterProposerOptions;
  readonly #parts: KeyProposerParts;
  readonly #kept: KeptProposers;
  /** The proposers that have operations in flight, by request ID. */
  readonly #busy: Routes<KeyProposer>;
  readonly #retransmissions: Retransmissions;
  #operations = 0;

  constructor(
    options: RegisterProposerOptions,
    parts: Omit<KeyProposerParts, "route" | "idle" | "settle"> & Pick<KeyProposerParts, "settle">,
  ) {
    this.#options = options;
    this.#kept = new KeptProposers(options.maxPromisedKeys, options.maxPromisedBytes);
    this.#busy = new Routes(firstRequestId(parts.random, parts.incarnation));
    this.#retransmissions = new Retransmissions({
      retransmitMs: parts.options.retransmitMs,
      routes: this.#busy,
      send: parts.send,
    });
    this.#parts = {
      ...parts,
      send: (to, request) => this.#retransmissions.resend(to, request),
      broadcast: (request) => {
        this.#retransmissions.sent(request);
        parts.broadcast(request);
      },
      route: (proposer, replaced) => this.#route(proposer, replaced),
      idle: (proposer) => this.#idle(proposer),
      settle: (operation, outcome) => {
        this.#operations--;
        parts.settle(operation, outcome);
      },
    };
  }

  /** The number of operations in flight or queued. */
  get operations(): number {
    return this.#operations;
  }

  /** The number of keys with operations in flight. */
  get busyKeys(): number {
    return this.#busy.size;
  }

  /** The number of keys whose next write needs only one round trip. */
  get promisedKeys(): number {
    return this.#kept.keys;
  }

  /** Starts or queues an operation. Returns false, without effect, at `maxOperations`. */
  submit(operation: Operation): boolean {
    if (this.#operations >= this.#options.maxOperations) return false;
    this.#operations++;
    const { key } = operation;
    const proposer = this.#kept.get(key) ?? new KeyProposer(key, this.#parts);
    if (proposer.phase === "idle") this.#kept.busy(proposer);
    proposer.submit(operation);
    return true;
  }

  /** Passes a reply to its proposer. A reply to a finished request is ignored. */
  receive(from: string, reply: Reply): void {
    this.#retransmissions.received(from, reply);
    this.#busy.get(reply.id)?.receive(from, reply);
  }

  tick(elapsedMs: number, nowMs: number): void {
    const isExpired = ({ deadlineMs }: Operation): boolean => deadlineMs <= nowMs;
    for (const proposer of this.#busy.all()) {
      proposer.cancel(isExpired, "timeout");
      proposer.tick(elapsedMs);
    }
    this.#retransmissions.tick(nowMs);
  }

  abort(operation: Operation): void {
    this.#kept.get(operation.key)?.cancel((each) => each === operation, "aborted");
  }

  stop(): void {
    for (const proposer of this.#busy.all()) proposer.cancel(() => true, "stopped");
  }

  reconfigured(): void {
    this.#retransmissions.clear();
    this.#kept.clear(this.#busy.all());
    for (const proposer of this.#busy.all()) proposer.reconfigured();
  }

  #route(proposer: KeyProposer, replaced: number): number {
    this.#busy.delete(replaced);
    return this.#busy.add(proposer);
  }

  #idle(proposer: KeyProposer): void {
    this.#busy.delete(proposer.id);
    this.#kept.idle(proposer);
  }
}
