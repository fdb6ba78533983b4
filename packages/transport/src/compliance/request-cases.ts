import { describe, expect, it } from "vitest";
import { bytes, pattern, text } from "./bytes.ts";
import { nextPeerEvent } from "./events.ts";
import {
  COMPLIANCE_LIMITS,
  eachWithFixture,
  type TransportClusterFactory,
} from "./transport-cluster.ts";

const NEVER: Promise<Uint8Array> = new Promise(() => {});
const EMPTY: Uint8Array = new Uint8Array(0);
const { maxMessageBytes, maxRequestsInFlightPerPeer } = COMPLIANCE_LIMITS;

export function requestCases(factory: TransportClusterFactory): void {
  describe("requests", () => {
    const fixture = eachWithFixture(factory);

    it("resolve to the response of a synchronous or asynchronous handler", async () => {
      const { alice, bob } = fixture();
      bob.onRequest("now", (from, message) => bytes(`${from} said ${text(message)}`));
      bob.onRequest("later", (_, message) => Promise.resolve(message));
      expect(text(await alice.request("bob", "now", bytes("hello")))).toBe("alice said hello");
      expect(await alice.request("bob", "later", EMPTY)).toHaveLength(0);
      const large = pattern(maxMessageBytes, 7);
      expect(Buffer.from(large).equals(await alice.request("bob", "later", large))).toBe(true);
    });

    it("work in both directions, and from a node to itself", async () => {
      const { alice, bob } = fixture();
      alice.onRequest("who", () => bytes("alice"));
      expect(text(await bob.request("alice", "who", EMPTY))).toBe("alice");
      expect(text(await alice.request("alice", "who", EMPTY))).toBe("alice");
    });

    it("each get their own response with 1,000 in flight", async () => {
      const { alice, bob } = fixture();
      const held: (() => void)[] = [];
      bob.onRequest("echo", (_, message) => {
        const response = Promise.withResolvers<Uint8Array>();
        held.push(() => response.resolve(message));
        if (held.length === 1_000) for (const release of held.toReversed()) release();
        return response.promise;
      });
      const numbers = Array.from({ length: 1_000 }, (_, at) => String(at));
      const responses = await Promise.all(
        numbers.map((n) => alice.request("bob", "echo", bytes(n))),
      );
      expect(responses.map(text)).toEqual(numbers);
    });

    it("never deliver a string as the wrong bytes: they reject it or encode it as UTF-8", async () => {
      const { alice, bob } = fixture();
      const received: string[] = [];
      bob.onRequest("r", (_, message) => {
        received.push(text(message));
        return EMPTY;
      });
      const send = async (): Promise<Uint8Array> => alice.request("bob", "r", "text" as never);
      const [outcome] = await Promise.allSettled([send()]);
      expect(received).toEqual(outcome.status === "rejected" ? [] : ["text"]);
    });

    it("arrive in the order in which they were sent", async () => {
      const { alice, bob } = fixture();
      const received: string[] = [];
      bob.onRequest("r", (_, message) => {
        received.push(text(message));
        return EMPTY;
      });
      const numbers = Array.from({ length: 500 }, (_, at) => String(at));
      await Promise.all(numbers.map((n) => alice.request("bob", "r", bytes(n))));
      expect(received).toEqual(numbers);
    });

    it("reject with no-handler if the protocol has no handler", async () => {
      const { alice } = fixture();
      const request = alice.request("bob", "unhandled", EMPTY);
      await expect(request).rejects.toMatchObject({ code: "no-handler" });
    });

    it("reject with remote-error and the handler's message if it throws or rejects", async () => {
      const { alice, bob } = fixture();
      bob.onRequest("throws", () => {
        throw new Error("no such order");
      });
      bob.onRequest("rejects", () => Promise.reject(new Error("out of stock")));
      await expect(alice.request("bob", "throws", EMPTY)).rejects.toMatchObject({
        code: "remote-error",
        message: "no such order",
      });
      await expect(alice.request("bob", "rejects", EMPTY)).rejects.toMatchObject({
        code: "remote-error",
        message: "out of stock",
      });
    });

    it("reject with unknown-peer for an unknown node, and with too-large above maxMessageBytes", async () => {
      const { alice } = fixture();
      const unknown = alice.request("unknown", "r", EMPTY);
      await expect(unknown).rejects.toMatchObject({ code: "unknown-peer" });
      const large = alice.request("bob", "r", new Uint8Array(maxMessageBytes + 1));
      await expect(large).rejects.toMatchObject({ code: "too-large" });
    });

    it("reject with remote-error if the response is too large", async () => {
      const { alice, bob } = fixture();
      bob.onRequest("r", () => new Uint8Array(maxMessageBytes + 1));
      const request = alice.request("bob", "r", EMPTY);
      await expect(request).rejects.toMatchObject({ code: "remote-error" });
    });

    it("reject with overloaded above maxRequestsInFlightPerPeer, without affecting earlier ones", async () => {
      const { alice, bob } = fixture();
      const release = Promise.withResolvers<Uint8Array>();
      bob.onRequest("held", () => release.promise);
      const held = Array.from({ length: maxRequestsInFlightPerPeer }, () =>
        alice.request("bob", "held", EMPTY),
      );
      const one = alice.request("bob", "held", EMPTY);
      await expect(one).rejects.toMatchObject({ code: "overloaded" });
      release.resolve(bytes("done"));
      expect((await Promise.all(held)).map(text)).toEqual(held.map(() => "done"));
    });

    it("reject with timeout if no response arrives in time, and abort the handler's signal", async () => {
      const { alice, bob } = fixture();
      const aborted = Promise.withResolvers<void>();
      // A handler gets its signal however it declares its parameters.
      bob.onRequest("slow", (_from, ...[, signal]) => {
        signal.addEventListener("abort", () => aborted.resolve());
        return NEVER;
      });
      const request = alice.request("bob", "slow", EMPTY, { timeoutMs: 20 });
      await expect(request).rejects.toMatchObject({ code: "timeout" });
      await aborted.promise;
    });

    it("reject with invalid-option if timeoutMs is not greater than 0", async () => {
      const { alice } = fixture();
      for (const timeoutMs of [0, -1, Number.NaN]) {
        const request = alice.request("bob", "r", EMPTY, { timeoutMs });
        await expect(request).rejects.toMatchObject({ code: "invalid-option" });
      }
    });

    it("are not sent if their signal has already aborted", async () => {
      const { alice, bob } = fixture();
      let served = 0;
      bob.onRequest("r", () => {
        served++;
        return EMPTY;
      });
      const signal = AbortSignal.abort(new Error("changed my mind"));
      await expect(alice.request("bob", "r", EMPTY, { signal })).rejects.toThrow("changed my mind");
      await alice.request("bob", "r", EMPTY);
      expect(served).toBe(1);
    });

    it("reject with their signal's reason when it aborts, and abort the handler's signal", async () => {
      const { alice, bob } = fixture();
      const running = Promise.withResolvers<void>();
      const aborted = Promise.withResolvers<void>();
      bob.onRequest("slow", (_from, _message, signal) => {
        signal.addEventListener("abort", () => aborted.resolve());
        running.resolve();
        return NEVER;
      });
      const caller = new AbortController();
      const request = alice.request("bob", "slow", EMPTY, { signal: caller.signal });
      await running.promise;
      caller.abort(new Error("changed my mind"));
      await expect(request).rejects.toThrow("changed my mind");
      await aborted.promise;
    });

    it("reject with connection-lost when the connection breaks, and abort the handler's signal", async () => {
      const { alice, bob, cluster } = fixture();
      const running = Promise.withResolvers<void>();
      const aborted = Promise.withResolvers<void>();
      bob.onRequest("slow", (_from, _message, signal) => {
        signal.addEventListener("abort", () => aborted.resolve());
        running.resolve();
        return NEVER;
      });
      const request = alice.request("bob", "slow", EMPTY);
      await running.promise;
      cluster.disconnect("alice", "bob");
      await expect(request).rejects.toMatchObject({ code: "connection-lost" });
      await aborted.promise;
    });

    it("reject with unreachable or unknown-peer if the node has stopped", async () => {
      const { alice, bob } = fixture();
      const down = nextPeerEvent(alice, "bob", "down");
      await bob.stop();
      await down;
      const request = alice.request("bob", "r", EMPTY);
      await expect(request).rejects.toMatchObject({
        code: expect.stringMatching(/^(unreachable|unknown-peer)$/),
      });
    });
  });
}
