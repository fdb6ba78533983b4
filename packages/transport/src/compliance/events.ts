import type { PeerEvent } from "../peer-event.ts";
import type { NodeId, Transport } from "../transport.ts";

/** Resolves when `transport` next reports the given state for the peer. */
export function nextPeerEvent(
  transport: Transport,
  peer: NodeId,
  state: PeerEvent["state"],
): Promise<void> {
  return new Promise((resolve) => {
    const unsubscribe = transport.onPeer((event) => {
      if (event.peer !== peer || event.state !== state) return;
      unsubscribe();
      resolve();
    });
  });
}

/** Waits for one iteration of the event loop, in which socket I/O is processed. */
export function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Sends the messages in order, and waits whenever the queue is full. */
export async function sendAll(
  transport: Transport,
  to: NodeId,
  protocol: string,
  messages: Iterable<Uint8Array>,
): Promise<void> {
  for (const message of messages) {
    while (!transport.send(to, protocol, message)) await turn();
  }
}

/** Calls `run` and returns the next uncaught exception, which is hidden from the test runner. */
export async function nextUncaught(run: () => void): Promise<unknown> {
  const listeners = process.listeners("uncaughtException");
  process.removeAllListeners("uncaughtException");
  const { promise, resolve } = Promise.withResolvers<unknown>();
  process.once("uncaughtException", resolve);
  try {
    run();
    return await promise;
  } finally {
    await turn();
    process.off("uncaughtException", resolve);
    for (const listener of listeners) process.on("uncaughtException", listener);
  }
}
