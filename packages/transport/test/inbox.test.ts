import { once } from "node:events";
import { Readable } from "node:stream";
import { describe, expect, it } from "vitest";
import { turn } from "../src/compliance/events.ts";
import { AcceptPriority } from "../src/tcp/accept-priority.ts";
import { Inbox } from "../src/tcp/inbox.ts";
import { NODE_PLATFORM as platform } from "../src/tcp/platform.ts";

const MIB = 1_024 * 1_024;

async function* arriving(chunks, perTurn) {
  for (const chunk of chunks) {
    yield chunk;
    if ((chunk.at + 1) % perTurn === 0) await turn();
  }
}

/** A socket with chunks of 1 MiB, and a listener that takes `workMs`. */
function receiving(count, workMs, perTurn = Infinity) {
  const passed = [];
  const clock = { nowMs: 0, now: () => clock.nowMs + passed.length * workMs };
  const context = {
    clock,
    platform,
    acceptPriority: new AcceptPriority(clock, platform),
    readAhead: { bytes: 0, inboxes: 0 },
  };
  const chunks = Array.from({ length: count }, (_, at) => ({ at, length: MIB }));
  const socket = Readable.from(arriving(chunks, perTurn));
  const aheadBytes = [];
  const inbox = new Inbox(socket, context, (chunk) => {
    passed.push(chunk);
    aheadBytes.push(context.readAhead.bytes);
  });
  const ended = once(socket, "end");
  const done = ended.then(() => new Promise((resolve) => inbox.afterChunks(resolve)));
  return { ...context, chunks, passed, aheadBytes, ended, done };
}

describe("an inbox", () => {
  it.each([5, 50, 3_000])("passes all chunks in order, at %i ms each", async (workMs) => {
    const { chunks, passed, aheadBytes, done, readAhead } = receiving(80, workMs, 2);
    await done;
    expect(passed).toEqual(chunks);
    expect(Math.max(...aheadBytes)).toBeLessThanOrEqual((workMs === 5 ? 2 : 32) * MIB);
    expect(readAhead.bytes).toBe(0);
  });

  it("reads to the end of the socket ahead of a slow listener", async () => {
    const { passed, ended, done } = receiving(20, 500);
    await ended;
    expect(passed).toHaveLength(1);
    await done;
    expect(passed).toHaveLength(20);
  });

  it("waits for new connections, but then catches up although more keep arriving", async () => {
    const { clock, acceptPriority, passed } = receiving(20, 0);
    const counts = [];
    for (; clock.nowMs < 100; clock.nowMs += 20) {
      acceptPriority.accepted();
      await turn();
      counts.push(passed.length);
    }
    expect(counts).toEqual([0, 0, 0, 20, 20]);
  });
});
