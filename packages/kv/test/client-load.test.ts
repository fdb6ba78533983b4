import { type Clock, pause, seededRandom, systemClock } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished } from "vitest";
import { createKvClient, KvStateMachine } from "../src/index.ts";
import type { Reply, Request } from "../src/protocol/protocol.ts";
import { encodeReplies } from "../src/protocol/reply-codec.ts";
import { decodeRequests } from "../src/protocol/request-codec.ts";
import { protocolOf } from "../src/protocol/store-protocol.ts";

/** Starts a client, and a node that records the number of requests in each message. */
async function start(clock: Clock, commitMs = 0) {
  const network = createMemoryNetwork({}, { clock });
  const [server, transport] = [network.transport("node"), network.transport("client")];
  const machine = new KvStateMachine();
  const node = { isLeader: true, messages: [] as number[] };
  const replyTo = (request: Request): Reply => {
    if (request.kind !== "propose") return { kind: "session", sessionId: 1 };
    if (!node.isLeader) return { kind: "rejected", reason: "not-leader", leader: undefined };
    const [result] = machine.apply([{ index: 1, command: request.command }]);
    return { kind: "committed", index: 1, result: result! };
  };
  server.onRequest(protocolOf(undefined), async (_from, message) => {
    const { requests, maxReplyBytes } = decodeRequests(message);
    node.messages.push(requests.length);
    const replies = requests.map(replyTo);
    if (replies[0]!.kind === "committed") await pause(clock, commitMs);
    return encodeReplies(replies, maxReplyBytes);
  });
  await Promise.all([server.start(), transport.start()]);
  onTestFinished(async () => void (await Promise.all([server.stop(), transport.stop()])));
  const client = createKvClient({ nodes: ["node"] }, { transport, clock, random: seededRandom(1) });
  return { node, client };
}

describe.each([
  { count: 10, gapMs: 0 },
  { count: 500, gapMs: 0 },
  { count: 100, gapMs: 5 },
])("$count writes, $gapMs ms apart, that wait for a leader", ({ count, gapMs }) => {
  async function startBacklog(commitMs?: number) {
    const clock = new VirtualClock();
    const { node, client } = await start(clock, commitMs);
    node.isLeader = false;
    const outcomes: string[] = [];
    for (let at = 0; at < count; at++) {
      void client
        .put(`k${at}`, "v")
        .then((each) => outcomes.push("reason" in each ? each.reason : each.kind));
      if (gapMs > 0) await clock.advance(gapMs);
    }
    await clock.advance(500);
    return { clock, node, client, outcomes };
  }

  it("are retried at a rate that does not depend on their number", async () => {
    const { clock, node } = await startBacklog();
    node.messages.length = 0;
    await clock.advance(2_000);
    expect(node.messages.reduce((sum, each) => sum + each)).toBeLessThan(75);
  });

  it.each([0, 3_000])("all continue with a leader that commits in %d ms", async (commitMs) => {
    const { clock, node, outcomes } = await startBacklog(commitMs);
    node.isLeader = true;
    await clock.advance(commitMs === 0 ? 260 : commitMs + 510);
    expect(outcomes).toEqual(Array(count).fill("committed"));
  });

  it.each(["unavailable", "stopped"])("end as %s without one", async (reason) => {
    const { clock, client, outcomes } = await startBacklog();
    if (reason === "stopped") void client.stop();
    await clock.advance(reason === "stopped" ? 10 : 4_510);
    expect(outcomes).toEqual(Array(count).fill(reason));
  });
});

describe("a busy client", () => {
  it("sends the calls from separate callbacks of one turn in one message", async () => {
    const { node, client } = await start(systemClock);
    await client.put("opens", "the session");
    node.messages.length = 0;
    const putInCallback = (): Promise<unknown> =>
      new Promise((resolve) => setImmediate(() => resolve(client.put("k", "v"))));
    await Promise.all(Array.from({ length: 20 }, putInCallback));
    expect(node.messages).toEqual([1, 19]);
  });
});
