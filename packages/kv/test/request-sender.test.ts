import { setImmediate as nextTurn } from "node:timers/promises";
import { systemClock } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork, type Transport } from "@quorate/transport";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { createKvClient, encodeCommand, type KvClient, KvStateMachine, put } from "../src/index.ts";
import { RequestSender } from "../src/client/request-sender.ts";
import { encodeReplies } from "../src/protocol/reply-codec.ts";
import {
  type Reply,
  MAX_REPLY_BYTES,
  MAX_REQUESTS,
  type Request,
} from "../src/protocol/protocol.ts";
import { decodeRequests, MAX_BATCH_BYTES } from "../src/protocol/request-codec.ts";
import { protocolOf } from "../src/protocol/store-protocol.ts";
import { TestCluster } from "./test-cluster.ts";

/** A node that serves reads from a store and records the messages that it receives. */
class ShownNode {
  readonly clock = new VirtualClock();
  readonly messages: (readonly Request[])[] = [];
  readonly machine = new KvStateMachine();
  readonly #maxMessageBytes: number;
  readonly #started: Transport[] = [];
  /** Alters the replies to a message. Returning undefined lets the request time out. */
  shorten: (answers: readonly Reply[]) => readonly Reply[] | undefined = (answers) => answers;

  constructor(maxMessageBytes: number = 16_777_216) {
    this.#maxMessageBytes = maxMessageBytes;
  }

  async start(): Promise<KvClient> {
    const maxMessageBytes = this.#maxMessageBytes;
    const network = createMemoryNetwork({ maxMessageBytes }, { clock: this.clock });
    const [node, own] = [network.transport("node"), network.transport("own")];
    node.onRequest(protocolOf(undefined), (_from, message) => this.#answer(message));
    this.#started.push(node, own);
    await Promise.all([node.start(), own.start()]);
    return createKvClient({ nodes: ["node"] }, { transport: own, clock: this.clock });
  }

  write(...pairs: readonly (readonly [string, string])[]): void {
    for (const [key, value] of pairs) {
      this.machine.apply([{ index: 1, command: encodeCommand(put(key, value)) }]);
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#started.map((each) => each.stop()));
  }

  #answer(message: Uint8Array): Promise<Uint8Array> | Uint8Array {
    const { requests, maxReplyBytes } = decodeRequests(message);
    this.messages.push(requests);
    const all = requests.map((request): Reply => {
      if (request.kind !== "read") return { kind: "unreadable", leader: undefined };
      return { kind: "value", index: 1, result: this.machine.query(request.command) };
    });
    const answers = this.shorten(all);
    if (answers) return encodeReplies(answers, maxReplyBytes);
    return new Promise((_, reject) => {
      this.clock.setTimer(requests[0].timeoutMs, () => reject(new Error("the log is stuck")));
    });
  }
}

const KEYS = Array.from({ length: 10 }, (_, at) => `k${at}`);

describe("a request sender on the system clock", () => {
  /** Records the number of requests in each message. The test settles the replies. */
  function recordingSender() {
    const sizes: number[] = [];
    const replies: PromiseWithResolvers<Uint8Array>[] = [];
    const request = (_node: string, _protocol: string, message: Uint8Array) => {
      sizes.push(decodeRequests(message).requests.length);
      replies.push(Promise.withResolvers());
      return replies.at(-1)!.promise;
    };
    const transport = { request, maxMessageBytes: 2 ** 24 };
    const sender = new RequestSender({ transport, clock: systemClock }, "kv", { generation: 0 });
    const write = { kind: "propose", timeoutMs: 100, command: encodeCommand(put("k", "v")) };
    /** Sends a write, and lets its microtasks run, as they do after an I/O callback. */
    const send = async (): Promise<void> => {
      sender.send("node", write, { silenceMs: 100, maxMs: 100 }, { settle() {}, late() {} });
      await Promise.resolve();
    };
    return { sizes, replies, send };
  }

  it("puts the writes of a turn's separate callbacks into one message while it is busy", async () => {
    const { sizes, send } = recordingSender();
    for (let at = 0; at < 5; at++) await send();
    await nextTurn();
    expect(sizes).toEqual([1, 4]);
  });

  it("does not delay a lone write, also after a reply or a failure", async () => {
    const { sizes, replies, send } = recordingSender();
    await send();
    replies[0].resolve(encodeReplies([{ kind: "deferred" }], MAX_REPLY_BYTES));
    await nextTurn();
    await send();
    replies[1].reject(new Error("the connection was lost"));
    await nextTurn();
    await send();
    expect(sizes).toEqual([1, 1, 1]);
  });

  it("still sends while timers are faked", async () => {
    const { sizes, send } = recordingSender();
    await send();
    vi.useFakeTimers();
    await send().finally(() => vi.useRealTimers());
    await nextTurn();
    expect(sizes).toEqual([1, 1]);
  });
});

describe("calls from one turn of the event loop", () => {
  let node: ShownNode;
  let client: KvClient;

  beforeEach(async () => {
    node = new ShownNode();
    client = await node.start();
    node.write(...KEYS.map((key) => [key, key.repeat(3)] as const));
  });
  afterEach(() => node.stop());

  async function got(keys: readonly string[]): Promise<string[]> {
    const all = Promise.all(keys.map((key) => client.get(key)));
    await node.clock.advance(50);
    return (await all).map((kv) => Buffer.from(kv?.value ?? []).toString());
  }

  it("share one message and get their own replies", async () => {
    expect(await got(KEYS)).toEqual(KEYS.map((key) => key.repeat(3)));
    expect(node.messages.map(({ length }) => length)).toEqual([KEYS.length]);
  });

  it("use separate messages if their kind, consistency or timeout differs", async () => {
    const calls = [
      client.get("k0"),
      client.get("k1", { consistency: "stale" }),
      client.get("k2", { timeoutMs: 100 }),
      client.leases({ timeoutMs: 20 }).catch(() => []),
      client.get("k3"),
    ];
    await node.clock.advance(50);
    await Promise.all(calls);
    expect(node.messages.slice(0, 4).map(({ length }) => length)).toEqual([2, 1, 1, 1]);
  });

  it("are limited in number and bytes per message", async () => {
    const keys = Array.from({ length: MAX_REQUESTS + 1 }, (_, at) => `many/${at}`);
    await got(keys);
    expect(node.messages.map(({ length }) => length)).toEqual([MAX_REQUESTS, 1]);
    node.messages.length = 0;
    await got(["a", "b", "c"].map((key) => key.repeat(MAX_BATCH_BYTES / 2)));
    expect(node.messages.map(({ length }) => length)).toEqual([1, 1, 1]);
  });

  it("are resent immediately if their replies did not fit", async () => {
    const large = "v".repeat(MAX_REPLY_BYTES / 2);
    node.write(...KEYS.map((key) => [key, large] as const));
    expect(await got(KEYS)).toEqual(KEYS.map(() => large));
    expect(node.messages.map(({ length }) => length)).toEqual([10, 8, 6, 4, 2]);
  });

  it("are resent separately if their batch is too large for the node", async () => {
    await node.stop();
    node = new ShownNode(2_048);
    client = await node.start();
    const keys = KEYS.map((key) => key.repeat(200));
    node.write(...keys.map((key) => [key, "v"] as const));
    expect(await got(keys)).toEqual(keys.map(() => "v"));
    expect(node.messages.map(({ length }) => length)).toEqual(KEYS.map(() => 1));
  });

  it("all get a single reply, and are retried after a wrong number of replies", async () => {
    node.shorten = (answers) => {
      node.shorten = (same) => same;
      return answers.slice(1);
    };
    expect(await got(KEYS)).toEqual(KEYS.map((key) => key.repeat(3)));
    node.shorten = () => [{ kind: "refused", code: "malformed" }];
    const two = Promise.allSettled([client.get("a"), client.get("b")]);
    await node.clock.advance(50);
    const malformed = {
      status: "rejected",
      reason: expect.objectContaining({ code: "malformed" }),
    };
    expect(await two).toEqual([malformed, malformed]);
  });

  it("are aborted individually by their signals", async () => {
    node.shorten = () => undefined;
    const gone = new AbortController();
    const [given, other] = [client.get("k0", { signal: gone.signal }), client.get("k1")];
    await node.clock.advance(5);
    gone.abort(new Error("gave up"));
    await expect(given).rejects.toThrow("gave up");
    node.shorten = (answers) => answers;
    await node.clock.advance(2_000);
    expect(await other).toMatchObject({ version: 1 });
    expect(node.messages[0]).toHaveLength(2);
  });
});

describe("a node", () => {
  let cluster: TestCluster;
  afterEach(() => cluster.stop());

  it("makes one log read for the reads of a turn, and skips queries whose replies cannot fit", async () => {
    cluster = new TestCluster();
    const client = await cluster.start();
    const value = Buffer.alloc(MAX_REPLY_BYTES / 2, "v");
    for (const key of KEYS) await cluster.settled(client.put(key, value));
    cluster.asked.length = 0;
    let queries = 0;
    const { machine } = cluster.machine;
    const query = machine.query.bind(machine);
    machine.query = (command) => {
      queries++;
      return query(command);
    };
    const all = await cluster.settled(Promise.all(KEYS.map((key) => client.get(key))));
    expect(all.map((kv) => kv?.value.length)).toEqual(KEYS.map(() => value.length));
    expect(cluster.asked).toEqual(["a", "a", "a", "a", "a"]);
    expect(queries).toBe(KEYS.length);
  });
});
