import type { Clock } from "@quorate/runtime";

/** Contenders that are queued, and the time for which none of their sessions can expire. */
export interface Presence {
  readonly refs: ReadonlySet<string>;
  readonly validMs: number;
}

/** One wait for a contender to leave. */
export interface Poller {
  /**
   * Resolves with the time until the next poll. With `undefined`, the caller must check its
   * contender itself: no read was shared, or the shared read did not find the contender.
   */
  poll(): Promise<number | undefined>;
  stop(): void;
}

interface Member {
  readonly ref: string;
  /** A shared read that this member has not used yet. */
  unused?: Promise<{ refs: Presence["refs"]; dueAtMs: number }> | undefined;
}

/**
 * Lets all watches of a queue poll with one request, because a semaphore's waiter watches every
 * holder. The first watch that is due reads for all, and they are then due together.
 */
export class SharedPolls {
  readonly #clock: Clock;
  readonly #read: (queue: string, refs: string[]) => Promise<Presence>;
  /** By queue: all members, and those of them whose first read has not started yet. */
  readonly #queues = new Map<string, { all: Set<Member>; added: Member[] }>();

  /** @param read May omit contenders that are queued. */
  constructor(clock: Clock, read: (queue: string, refs: string[]) => Promise<Presence>) {
    this.#clock = clock;
    this.#read = read;
  }

  /** The first `poll` uses only a read that starts after it, and so after the subscription. */
  poller(queue: string, ref: string): Poller {
    const member: Member = { ref };
    return {
      poll: () => this.#poll(queue, member),
      stop: () => {
        const all = this.#queues.get(queue)?.all;
        if (all?.delete(member) && all.size === 0) this.#queues.delete(queue);
      },
    };
  }

  async #poll(queue: string, member: Member): Promise<number | undefined> {
    const group = this.#queues.getOrInsertComputed(queue, () => ({ all: new Set(), added: [] }));
    if (!group.all.has(member)) {
      group.all.add(member);
      group.added.push(member);
      await Promise.resolve(); // Lets the watches of the current tick share their first read.
      this.#share(queue, group.added.splice(0));
    } else if (!member.unused) this.#share(queue, [...group.all]);
    const { unused } = member;
    member.unused = undefined;
    const found = await unused;
    if (!found?.refs.has(member.ref)) return undefined;
    return Math.max(0, found.dueAtMs - this.#clock.now());
  }

  #share(queue: string, members: readonly Member[]): void {
    if (members.length < 2) return;
    const watched = [...new Set(members.map(({ ref }) => ref))];
    const read = this.#read(queue, watched).then(({ refs, validMs }) => {
      return { refs, dueAtMs: this.#clock.now() + validMs };
    });
    for (const member of members) member.unused = read;
  }
}
