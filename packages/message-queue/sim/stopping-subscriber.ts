import { pause, pick } from "@quorate/runtime";
import type { NodeEnvironment, SwarmContext } from "@quorate/simulation";
import assert from "node:assert/strict";
import { LEAVE_TIMEOUT_MS } from "../src/client/membership.ts";
import { connectMessageQueue } from "../src/index.ts";
import type { MessageQueue } from "../src/message-queue.ts";
import { hasCode } from "../src/queue-error.ts";

const DRAIN_TIMEOUT_MS = 1_000;
/** Longer than a run, so that only the stop can take a partition from the subscriber. */
const SESSION_TIMEOUT_MS = 600_000;

/**
 * An application that stops its client while a subscriber holds a batch, again and again.
 *
 * Checks that the batch can be committed until `drainTimeoutMs` has passed, and that the stop ends
 * even if the loop itself waits for it.
 */
export async function stopSubscribers(
  context: SwarmContext<MessageQueue>,
  environment: NodeEnvironment,
): Promise<void> {
  await environment.transport.start();
  for (let run = 0; !context.core; run++) {
    await pause(environment.clock, 1_000, []);
    await stopSubscriber(context, environment, `stopping-${run}`).catch((error: unknown) => {
      if (!hasCode(error, "unknown-topic")) throw error;
    });
  }
}

async function stopSubscriber(
  context: SwarmContext<MessageQueue>,
  environment: NodeEnvironment,
  group: string,
): Promise<void> {
  const { clock, random } = environment;
  const queue = connectMessageQueue({ nodes: context.swarm.names, timeoutMs: 500 }, environment);
  let isCut = false;
  const batches = queue.topic("events").subscribe({
    group,
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    drainTimeoutMs: DRAIN_TIMEOUT_MS,
    onWarning: (warning) => (isCut ||= hasCode(warning, "closed")),
  });
  for await (const batch of batches) {
    const startMs = clock.now();
    const stopped = queue.stop();
    const hasTime = (): boolean => clock.now() - startMs < DRAIN_TIMEOUT_MS;
    if (pick(random, [true, false, false, false])) {
      await pause(clock, DRAIN_TIMEOUT_MS + LEAVE_TIMEOUT_MS, [], stopped);
      assert(isCut, "a stop outlasts drainTimeoutMs, or does not report the uncommitted batch");
      context.cover("stops from inside a loop");
    } else {
      await pause(clock, 500 * random.next(), []);
      let { kind } = await batch.commit();
      while (kind === "unknown" && hasTime()) ({ kind } = await batch.commit());
      assert(kind === "committed" || !hasTime(), "a stop rejects the commit of a subscriber");
      if (kind === "committed") context.cover("commits during a stop");
    }
    await stopped;
  }
}
