import { ReadIndexService, ReadLease, transferLeadership } from "@quorate/replication/internal";
import type { Clock } from "@quorate/runtime";
import { type ExploredCore, type ExploredReady, TIMING } from "./explored-algorithm.ts";

/** A node's clocks. Only the wall clock advances while its machine is suspended. */
export interface LocalTime {
  monotonicMs: number;
  wallMs: number;
}

/** Connects the driver's own code for reads, leases and transfers to a core. */
export class ReadPath {
  readonly #core: ExploredCore;
  readonly #clock: Clock;
  readonly #lease: ReadLease | undefined;
  readonly #service: ReadIndexService;

  constructor(core: ExploredCore, time: LocalTime, hasLeases: boolean) {
    const { electionTimeoutMs } = TIMING;
    this.#core = core;
    this.#clock = { now: () => time.monotonicMs, wallTime: () => time.wallMs } as Clock;
    this.#lease = hasLeases ? new ReadLease(this.#clock) : undefined;
    const transport = { onRequest: () => () => {} } as never;
    this.#service = new ReadIndexService(
      { core, input: (give) => give(core) },
      transport,
      "",
      { reads: 0 } as never,
      electionTimeoutMs,
      this.#lease,
    );
  }

  /** Starts a read if the node takes itself for the leader. `serve` is called if it succeeds. */
  read(serve: (index: number, isByLease: boolean) => void): void {
    const { id, leader } = this.#core.server;
    if (leader !== id) return;
    let isImmediate = true;
    this.#service.ask((index) => index !== undefined && serve(index, isImmediate));
    isImmediate = false;
  }

  settle(ready: ExploredReady): void {
    this.#service.settle(ready);
  }

  transferTo(successor: string): void {
    const core = this.#core;
    // A transfer may fail, and no caller waits for its result.
    transferLeadership(successor, {
      engine: { core, input: (give) => give(core) },
      lease: this.#lease,
      leaderWatch: { nextLeaderOtherThan: () => new Promise(() => {}) } as never,
      clock: this.#clock,
      electionTimeoutMs: TIMING.electionTimeoutMs,
    }).catch(() => {});
  }

  /** The urgent transfer of a node that stops, and therefore no longer uses its lease. */
  handOver(): void {
    this.#lease?.giveUp(this.#core.server.term);
    this.#core.handOver?.(undefined, true);
  }
}
