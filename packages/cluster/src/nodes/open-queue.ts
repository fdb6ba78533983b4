import type { QueueClient } from "@quorate/message-queue";
import type { CleanupStack } from "@quorate/runtime/internal";
import type { KnownNodes } from "./known-nodes.ts";

/** The gateway waits longer, so the service responds first. */
const TIMEOUT_MS = 5_000;

/** Connects to the cluster's queue. Only a program that declares one loads the package. */
export async function openQueue(
  { transport, ids: nodes }: KnownNodes,
  cleanup: CleanupStack,
): Promise<{ readonly queue: QueueClient }> {
  const { connectMessageQueue } = await import("@quorate/message-queue");
  const queue = connectMessageQueue({ nodes, timeoutMs: TIMEOUT_MS }, { transport });
  cleanup.add(() => queue.close());
  return { queue };
}
