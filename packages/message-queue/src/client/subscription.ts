import { isTransient, hasCode, requireInteger } from "../queue-error.ts";
import type { Claim } from "./claim.ts";
import type { LeaderLink } from "./leader-link.ts";
import { type GroupOptions, Membership } from "./membership.ts";
import { type Codec, type Message, messageOf } from "./messages.ts";

export interface SubscribeOptions extends GroupOptions {
  /** Of a batch. @default 500 */
  readonly maxMessages?: number;
}

/**
 * - `committed`: the group goes on behind the batch.
 * - `rejected`: the partition is another member's, who gets these messages again.
 * - `unknown`: the queue did not answer in time. A later commit covers this one.
 */
export interface CommitOutcome {
  readonly kind: "committed" | "rejected" | "unknown";
}

/** Messages of one partition, in their order; at least one. */
export interface MessageBatch<T> {
  readonly partition: number;
  readonly messages: readonly Message<T>[];
  /** Aborts when the partition is to go to another member. That one waits until the loop asks for its next batch. */
  readonly signal: AbortSignal;
  /** Says that these messages, and all before them in the partition, are dealt with. */
  commit(): Promise<CommitOutcome>;
}

/** Hands the batches of a member's partitions to one loop, in turn. */
export async function* subscribe<T>(
  link: LeaderLink,
  topic: string,
  codec: Codec<T>,
  options: SubscribeOptions,
): AsyncGenerator<MessageBatch<T>, void> {
  const { maxMessages = 500 } = options;
  requireInteger("maxMessages", maxMessages, 1);
  /** What partitions offer, each with what lets it go on. */
  const offers = new Map<MessageBatch<T>, () => void>();
  let wake: (() => void) | undefined;
  let giveBack: (() => void) | undefined;
  let hasLeft = false;

  const serve = async (claim: Claim, giveUp: () => void): Promise<void> => {
    for await (const batch of batchesOf(claim, codec, maxMessages, giveUp)) {
      if (claim.signal.aborted) return;
      let withdraw!: () => void;
      await new Promise<void>((resolve) => {
        withdraw = () => void (offers.delete(batch) && resolve());
        claim.signal.addEventListener("abort", withdraw);
        offers.set(batch, resolve);
        wake?.();
      });
      claim.signal.removeEventListener("abort", withdraw);
    }
  };
  const membership = new Membership(link, options, { topic, protocolType: "consumer", serve });
  const left = membership.done
    .catch(() => {}) // the loop is told
    .then(() => {
      hasLeft = true;
      link.users.delete(user);
      wake?.();
    });
  const user = {
    // Does not wait for the loop, which may be who closes the queue.
    stop: (): Promise<void> => {
      membership.leave();
      giveBack?.();
      return left;
    },
  };
  link.users.add(user);
  try {
    for (;;) {
      for (const [batch, done] of offers) {
        offers.delete(batch);
        giveBack = done;
        yield batch;
        done();
      }
      if (hasLeft) return await membership.done;
      await new Promise<void>((resolve) => (wake = resolve));
    }
  } finally {
    await user.stop();
  }
}

async function* batchesOf<T>(
  claim: Claim,
  codec: Codec<T>,
  maxMessages: number,
  giveUp: () => void,
): AsyncGenerator<MessageBatch<T>> {
  const { partition, signal } = claim;
  let handed = claim.position.offset;
  let dealtWith = handed;
  const commit = async (offset: number): Promise<CommitOutcome> => {
    dealtWith = Math.max(dealtWith, offset);
    try {
      await claim.advance({ offset: dealtWith });
      return { kind: "committed" };
    } catch (error) {
      if (isTransient(error)) return { kind: "unknown" };
      if (!hasCode(error, "revoked", "closed")) throw error;
      giveUp();
      return { kind: "rejected" };
    }
  };
  for await (const { records, next } of claim.pages()) {
    // Markers of transactions are nobody's lag.
    if (records.length === 0 && dealtWith >= handed) await commit(next);
    for (let at = 0; at < records.length;) {
      const messages: Message<T>[] = [];
      try {
        for (; at < records.length && messages.length < maxMessages; at++)
          messages.push(messageOf(records[at]!, partition, codec));
      } catch (error) {
        // Those before it come first.
        if (messages.length === 0) throw error;
      }
      const end = (handed = records[at]?.offset ?? next);
      yield { partition, messages, signal, commit: () => commit(end) };
    }
  }
}
