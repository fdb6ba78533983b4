// Setup that the writer scripts share.
import { createKvClient, KvStateMachine, serveKv } from "@quorate/kv";
import { createRaftNode } from "@quorate/raft";
import { systemClock } from "@quorate/runtime";
import { createMemoryNetwork } from "@quorate/transport";

/** Timestamps are fixed, so that records are overdue whenever the tests run. */
export const WRITTEN_AT = "2025-06-01T00:00:00Z";
export const clock = {
  now: () => systemClock.now(),
  wallTime: () => Date.parse(WRITTEN_AT),
  setTimer: (delayMs, fire) => systemClock.setTimer(delayMs, fire),
};

/** A time to live that outlasts the fixtures. */
export const FIFTY_YEARS_MS = 50 * 365 * 86_400_000;

/** Simulates a crash: a call to `hang` never returns, and resolves `reached`. */
export function crashPoint() {
  let reach;
  const reached = new Promise((resolve) => (reach = resolve));
  const hang = () => {
    reach();
    return new Promise(() => {});
  };
  return { reached, hang };
}

/** Starts a single-node key-value store that persists to `directory`. */
export async function openKv(directory) {
  const transport = createMemoryNetwork().transport("n1");
  await transport.start();
  const raft = createRaftNode({ voters: ["n1"], directory }, { transport, machine: new KvStateMachine() });
  serveKv(raft, transport);
  await raft.start();
  return { kv: createKvClient({ nodes: ["n1"] }, { transport }), stop: () => raft.stop() };
}
