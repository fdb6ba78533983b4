import { is, type OptionRules } from "@quorate/runtime/options";
import { hasCode, isTransient, validate } from "../queue-error.ts";
import type { Claim } from "./claim.ts";
import type { LeaderLink } from "./leader-link.ts";
import { GROUP_DEFAULTS, GROUP_RULES, type GroupOptions, Membership } from "./membership.ts";
import { type Codec, type Message, messageOf } from "./messages.ts";

/** Options for `Topic.subscribe`. */
export interface SubscribeOptions extends GroupOptions {
  /** Maximum number of messages in a batch. @default 500 */
  readonly maxMessages?: number;
}

/**
 * The result of `MessageBatch.commit`.
 *
 * - `committed`: the group resumes after the batch.
 * - `rejected`: this member has lost the partition, so the messages will be delivered again.
 * - `unknown`: the queue did not respond in time. A later commit includes this one.
 */
export interface CommitOutcome {
  readonly kind: "committed" | "rejected" | "unknown";
}

/** One or more messages of one partition, in offset order. */
export interface MessageBatch<T> {
  readonly partition: number;
  readonly messages: readonly Message<T>[];
  /**
   * Aborts when the partition moves to another member. That member waits until the loop requests
   * its next batch, or until `rebalanceTimeoutMs` has passed.
   */
  readonly signal: AbortSignal;
  /** Marks these messages, and all earlier ones of the partition, as processed. */
  commit(): Promise<CommitOutcome>;
}

const SUBSCRIBE_RULES: OptionRules<SubscribeOptions> = {
  ...GROUP_RULES,
  maxMessages: is.integer({ min: 1 }),
};

/** Joins the group, and yields the batches of the member's partitions round-robin. */
export async function* subscribe<T>(
  link: LeaderLink,
  topic: string,
  codec: Codec<T>,
  options: SubscribeOptions,
): AsyncGenerator<MessageBatch<T>, void> {
  const settings = {
    ...GROUP_DEFAULTS,
    ...validate.options("subscribe", options, SUBSCRIBE_RULES),
  };
  const { maxMessages = 500 } = settings;
  /** The batches that wait for the loop, each with the function that resumes its partition. */
  const offers = new Map<MessageBatch<T>, () => void>();
  let wake: (() => void) | undefined;
  let finishBatch: (() => void) | undefined;
  let hasLeft = false;

  const serve = async (claim: Claim): Promise<void> => {
    for await (const batch of batchesOf(claim, codec, maxMessages)) {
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
  const membership = new Membership(link, settings, topic, serve);
  const left = membership.done
    .catch(() => {}) // The loop below rethrows it.
    .then(() => {
      hasLeft = true;
      link.users.delete(user);
      wake?.();
    });
  const user = {
    // Does not wait for the loop, because the loop itself may be closing the queue.
    stop: (): Promise<void> => {
      membership.leave();
      finishBatch?.();
      return left;
    },
  };
  link.users.add(user);
  try {
    for (;;) {
      for (const [batch, done] of offers) {
        offers.delete(batch);
        finishBatch = done;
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
): AsyncGenerator<MessageBatch<T>> {
  const { partition, signal } = claim;
  let delivered = claim.position.offset;
  let processed = delivered;
  const commit = async (offset: number): Promise<CommitOutcome> => {
    processed = Math.max(processed, offset);
    try {
      await claim.advance(processed);
      return { kind: "committed" };
    } catch (error) {
      if (isTransient(error)) return { kind: "unknown" };
      if (!hasCode(error, "revoked", "closed")) throw error;
      claim.release();
      return { kind: "rejected" };
    }
  };
  for await (const { records, next } of claim.pages()) {
    // Transaction markers and the retries of other groups must not count as lag.
    if (records.length === 0 && processed >= delivered) await commit(next);
    for (let at = 0; at < records.length;) {
      const messages: Message<T>[] = [];
      try {
        for (; at < records.length && messages.length < maxMessages; at++)
          messages.push(messageOf(records[at]!, partition, codec));
      } catch (error) {
        // Deliver the messages before the undecodable one first.
        if (messages.length === 0) throw error;
      }
      const end = (delivered = records[at]?.offset ?? next);
      yield { partition, messages, signal, commit: () => commit(end) };
    }
  }
}
