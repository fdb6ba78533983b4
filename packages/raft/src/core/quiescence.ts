import type { Tracked } from "@quorate/replication/internal";
import type { Server } from "./server.ts";

/**
 * Lets a leader suspend an idle group. After one heartbeat interval without work, the leader sends
 * `quiesce` with its heartbeats. Once all responsive followers have agreed, all of them stop their
 * timers. Safety does not depend on this, because a node that wakes finds its timers as it left
 * them.
 */
export class Quiescence {
  readonly #server: Server;
  readonly #followers: ReadonlyMap<string, Tracked>;
  readonly #quiesced = new Set<string>();
  /** Followers that have agreed at least once, and so are known to support quiescence. */
  readonly #supporting = new Set<string>();
  #idleMs = 0;

  constructor(server: Server, followers: ReadonlyMap<string, Tracked>) {
    this.#server = server;
    this.#followers = followers;
  }

  /** The followers that have agreed. */
  get peers(): readonly string[] {
    return [...this.#quiesced];
  }

  tick(elapsedMs: number): void {
    this.#idleMs += elapsedMs;
  }

  /** Called when the leader has work again. */
  end(): void {
    this.#idleMs = 0;
    if (this.#quiesced.size > 0) this.#quiesced.clear();
  }

  /** Whether the group has been idle long enough, and all responsive followers are caught up. */
  get isDue(): boolean {
    const { log, commitIndex, options, persistence } = this.#server;
    const isIdle = this.#idleMs >= options.heartbeatMs && persistence.isIdle;
    if (!options.quiesces || !isIdle || commitIndex < log.lastIndex) return false;
    return this.#responsive.every(([, { progress }]) => progress.matchIndex === log.lastIndex);
  }

  /**
   * Sends `quiesce` to all responsive followers, including those that have already agreed. These
   * get no heartbeats, so only their replies to it keep them active for check-quorum.
   */
  begin(): void {
    const { log, outbox, term } = this.#server;
    for (const [to] of this.#responsive) {
      outbox.send(to, { type: "quiesce", term, index: log.lastIndex });
    }
    this.#evaluate();
  }

  /** Other followers still need heartbeats, because their version may not know `quiesce`. */
  isSupportedBy(follower: string): boolean {
    return this.#supporting.has(follower);
  }

  /** Records a follower's agreement, unless new work has made it outdated. */
  quiesced(from: string, index: number): void {
    if (this.#idleMs === 0 || index < this.#server.log.lastIndex) return;
    this.#quiesced.add(from);
    this.#supporting.add(from);
    this.#evaluate();
  }

  /** An unresponsive node is left out. When it returns, its pre-vote request wakes the others. */
  get #responsive(): readonly (readonly [string, Tracked])[] {
    return [...this.#followers].filter(([, { progress }]) => progress.neededAfter < Infinity);
  }

  #evaluate(): void {
    const { id, voters } = this.#server;
    const agree = this.#responsive.every(([follower]) => this.#quiesced.has(follower));
    this.#server.isQuiescent = agree && voters.isQuorum(new Set([id, ...this.#quiesced]));
  }
}
