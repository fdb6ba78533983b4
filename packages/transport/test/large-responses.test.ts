import { VirtualClock } from "@quorate/runtime/testing";
import { createAuthority } from "@quorate/servers/certificates";
import { describe, expect, it } from "vitest";
import { createMemoryNetwork } from "../src/index.ts";
import { tcpNode } from "./tcp-node.ts";

/** Sends concurrent requests, of whose responses nine fit in the queue. */
async function burst(count, wrap = (response) => response, options = {}, requestBytes = 1) {
  const clock = new VirtualClock();
  const limits = { maxMessageBytes: 2_000, maxQueuedBytesPerPeer: 20_000 };
  const network = createMemoryNetwork({ ...limits, latencyMs: { min: 10, max: 10 } }, { clock });
  const [alice, bob] = [network.transport("alice"), network.transport("bob")];
  const handled = [];
  bob.onRequest("r", (_, [at]) => (handled.push(at), wrap(new Uint8Array(2_000).fill(at))));
  await Promise.all([alice.start(), bob.start()]);
  const responses = [];
  for (let at = 0; at < count; at++) {
    const response = alice.request("bob", "r", new Uint8Array(requestBytes).fill(at), options);
    responses.push(response.then(([first]) => first).catch((error) => error));
    if (requestBytes > 1 && at % 30 === 29) await clock.advance(10);
  }
  await clock.advance(5_000);
  return { handled, outcomes: await Promise.all(responses), all: responses.map((_, at) => at) };
}

describe("responses that together exceed the queue", () => {
  it.each([15, 250])("all arrive for %i requests, which run once and in order", async (count) => {
    const { handled, outcomes, all } = await burst(count);
    expect(outcomes).toEqual(all);
    expect(handled).toEqual(all);
  });

  it("wait up to a limit that the error names, if their handlers have already started", async () => {
    const { outcomes, all } = await burst(20, async (response) => response);
    expect(outcomes.slice(0, 19)).toEqual(all.slice(0, 19));
    expect(outcomes[19].message).toContain("maxQueuedBytesPerPeer");
  });

  it("are not computed for requests that timed out while they waited", async () => {
    const { handled } = await burst(250, undefined, { timeoutMs: 30 });
    expect(handled.length).toBeLessThan(60);
  });

  it("delay a bounded amount of requests, and reject the others without running them", async () => {
    const { handled, outcomes } = await burst(240, undefined, {}, 500);
    expect(outcomes.filter(({ code }) => code !== "overloaded")).toEqual(handled);
    expect(outcomes.some(({ message }) => message?.includes("from bob"))).toBe(true);
  });
});

it.each(["TCP", "TLS"])(
  "a peer that reads stays connected when a burst of failures exceeds the queue, over %s",
  async (kind) => {
    const authority = kind === "TLS" ? await createAuthority() : undefined;
    const limits = { maxMessageBytes: 2_000, maxQueuedBytesPerPeer: 2_000 };
    const bob = tcpNode("bob", { ...limits, tls: await authority?.issue("bob") });
    bob.onRequest("r", () => {
      throw new Error("declined ".repeat(100));
    });
    await bob.start();
    const peers = { bob: bob.address };
    const alice = tcpNode("alice", { peers, tls: await authority?.issue("alice") });
    await alice.start();
    const codes = Array.from({ length: 30 }, () =>
      alice.request("bob", "r", new Uint8Array(1)).catch((error) => error.code),
    );
    expect(new Set(await Promise.all(codes))).toEqual(new Set(["remote-error"]));
  },
);
