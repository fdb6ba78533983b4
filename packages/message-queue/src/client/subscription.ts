import { pause } from "@quorate/runtime";
import { mayHaveBeenApplied } from "@quorate/runtime/errors";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { hasCode, isTransient, QueueError, validate } from "../queue-error.ts";
import type { Claim } from "./claim.ts";
import type { LeaderLink } from "./leader-link.ts";
import { GROUP_DEFAULTS, GROUP_RULES, type GroupOptions, Membership } from "./membership.ts";
import { type Codec, type Message, messageOf } from "./messages.ts";
import { warnerOf } from "./warnings.ts";

/** Options for `Topic.subscribe`. */
export interface SubscribeOptions extends GroupOptions {
  /** Maximum number of messages in a batch. @default 500 */
  readonly maxMessages?: number;
  /**
   * Maximum time that `queue.stop()` waits for the loop to commit its current batch, in ms. After
   * that, it warns, and the batch is delivered again. With 0, it neither waits nor warns.
   *
   * @default 2_000
   */
  readonly drainTimeoutMs?: number;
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
   * Aborts when the partition moves to another member, or this member starts to leave. The batch
   * can still be committed: the next owner waits until the loop requests its next batch, or until
   * `rebalanceTimeoutMs` has passed. After `queue.stop()`, the limit is `drainTimeoutMs`.
   */
  readonly signal: AbortSignal;
  /** Marks these messages, and all earlier ones of the partition, as processed. */
  commit(): Promise<CommitOutcome>;
}

/** A batch on its way through the application's loop. */
interface Delivery<T> {
  readonly batch: MessageBatch<T>;
  /** Aborts when a commit has succeeded or was rejected, so that no retry is needed. */
  readonly settled: AbortSignal;
}

/** Short, because a loop that awaits `queue.stop()` before its commit waits this long. */
const DRAIN_TIMEOUT_MS = 2_000;

const SUBSCRIBE_RULES: OptionRules<SubscribeOptions> = {
  ...GROUP_RULES,
  maxMessages: is.integer({ min: 1 }),
  drainTimeoutMs: is.number({ min: 0, max: Infinity }),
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
  const { maxMessages = 500, drainTimeoutMs = DRAIN_TIMEOUT_MS } = settings;
  /** The batches that wait for the loop, each with the function that resumes its partition. */
  const offers = new Map<Delivery<T>, () => void>();
  /** Resumes the loop when there is a new offer, or the member has left the group. */
  let wake: (() => void) | undefined;
  /** The batch that the loop holds, and the function that resumes or releases its partition. */
  let held: (Delivery<T> & { readonly done: () => void }) | undefined;
  let draining: Promise<void> | undefined;
  let hasLeft = false;
  const warn = warnerOf(topic, settings);

  // Runs once per assigned partition. It offers one batch at a time, and waits until the loop has
  // finished with it. If the partition is revoked, a batch that the loop has not taken is
  // withdrawn.
  const serve = async (claim: Claim): Promise<void> => {
    for await (const delivery of batchesOf(claim, codec, maxMessages)) {
      if (claim.signal.aborted) return;
      let withdraw!: () => void;
      await new Promise<void>((resolve) => {
        withdraw = () => void (offers.delete(delivery) && resolve());
        claim.signal.addEventListener("abort", withdraw);
        offers.set(delivery, resolve);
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
  const drain = async (): Promise<void> => {
    membership.leave();
    if (held && drainTimeoutMs > 0) {
      await pause(link.options.clock, drainTimeoutMs, [held.settled, link.closed], left);
      if (held && !held.settled.aborted && !link.closed.aborted)
        warn(
          "QUORATE_QUEUE_UNCOMMITTED",
          uncommittedWarning(held.batch, settings.group, drainTimeoutMs),
        );
    }
    held?.done();
    await left;
  };
  const user = { stop: (): Promise<void> => (draining ??= drain()) };
  link.users.add(user);
  try {
    for (;;) {
      for (const [delivery, done] of offers) {
        offers.delete(delivery);
        held = { ...delivery, done };
        try {
          yield delivery.batch;
        } finally {
          held = undefined;
          done();
        }
      }
      if (hasLeft) return await membership.done;
      await new Promise<void>((resolve) => (wake = resolve));
    }
  } finally {
    await user.stop();
  }
}

function uncommittedWarning(
  { messages, partition }: MessageBatch<unknown>,
  group: string,
  drainTimeoutMs: number,
): Error {
  const batch = `offsets ${messages[0]!.offset} to ${messages.at(-1)!.offset} of partition ${partition}`;
  const message = `the queue stopped before a subscriber of the group ${JSON.stringify(group)} committed ${batch}, so they may be delivered again; raise drainTimeoutMs (${drainTimeoutMs}), or leave the loop before you stop the queue`;
  return new QueueError("closed", message);
}

async function* batchesOf<T>(
  claim: Claim,
  codec: Codec<T>,
  maxMessages: number,
): AsyncGenerator<Delivery<T>> {
  const { partition, signal } = claim;
  // The offsets after the last batch that was yielded, and after the last one that the application
  // asked to commit.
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
      return { kind: mayHaveBeenApplied(error) ? "unknown" : "rejected" };
    }
  };
  for await (const { records, next } of claim.pages()) {
    // A page may hold only transaction markers and retries of other groups. Committing past it
    // keeps them from counting as lag, but is safe only if every delivered batch was processed.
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
      const settled = new AbortController();
      const commitBatch = async (): Promise<CommitOutcome> => {
        const outcome = await commit(end);
        if (outcome.kind !== "unknown") settled.abort(null);
        return outcome;
      };
      yield {
        batch: { partition, messages, signal, commit: commitBatch },
        settled: settled.signal,
      };
    }
  }
}
