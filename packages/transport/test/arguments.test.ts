import { runInNewContext } from "node:vm";
import { describe, expect, it, onTestFinished } from "vitest";
import { bytes, text } from "../src/compliance/bytes.ts";
import { createMemoryNetwork, type Transport } from "../src/index.ts";
import { createClientId, createTcpTransport } from "../src/tcp/index.ts";
import { tcpClient, tcpNode } from "./tcp-node.ts";

const EMPTY: Uint8Array = new Uint8Array(0);
const NOT_BYTES = [
  "secret",
  { length: 3 },
  [1, 2],
  new ArrayBuffer(2),
  new Uint16Array(2),
  7,
  null,
  undefined,
] as never[];

function invalid(message: RegExp): Error {
  return expect.objectContaining({
    code: "invalid-option",
    message: expect.stringMatching(message),
  });
}

async function memoryPair(): Promise<[Transport, Transport]> {
  const network = createMemoryNetwork();
  const pair: [Transport, Transport] = [network.transport("alice"), network.transport("bob")];
  for (const node of pair) {
    onTestFinished(() => node.stop());
    await node.start();
  }
  return pair;
}

async function tcpPair(): Promise<[Transport, Transport]> {
  const bob = tcpNode("bob");
  await bob.start();
  const alice = tcpClient("alice", { peers: { bob: bob.address } });
  await alice.start();
  return [alice, bob];
}

describe.each([
  ["the memory transport", memoryPair],
  ["the TCP transport", tcpPair],
])("%s", (_name, connect) => {
  it("rejects a message, request or chunk that is not bytes, without quoting it", async () => {
    const [alice, bob] = await connect();
    bob.onStream("s", () => {});
    const error = invalid(/^(message|chunk) must be a Uint8Array, not (?!.*secret)/);
    for (const value of NOT_BYTES) expect(() => alice.send("bob", "m", value)).toThrow(error);
    const stream = await alice.openStream("bob", "s");
    for (const value of NOT_BYTES) {
      await expect(alice.request("bob", "r", value)).rejects.toEqual(error);
      await expect(stream.write(value)).rejects.toEqual(error);
    }
    await stream.write(bytes("still open"));
  });

  it("reports a response that is not bytes as remote-error", async () => {
    const [alice, bob] = await connect();
    bob.onRequest("r", (_, [index = 0]) => NOT_BYTES[index] as never);
    for (const index of NOT_BYTES.keys()) {
      await expect(alice.request("bob", "r", Uint8Array.of(index))).rejects.toMatchObject({
        code: "remote-error",
        message: expect.stringMatching(/^the handler on bob must return a Uint8Array, not \w+$/),
      });
    }
  });

  it("accepts bytes from another realm, such as a Jest sandbox", async () => {
    const [alice, bob] = await connect();
    const foreign = runInNewContext("Uint8Array.of(104, 105)") as Uint8Array;
    bob.onRequest("r", () => foreign);
    expect(text(await alice.request("bob", "r", foreign))).toBe("hi");
  });

  it("reports any value that a handler throws as a failure", async () => {
    const [alice, bob] = await connect();
    const thrown: unknown[] = ["text", undefined, Object.create(null), Symbol("s")];
    bob.onRequest("r", (_, [index = 0]) => Promise.reject(thrown[index]));
    for (const index of thrown.keys()) {
      const request = alice.request("bob", "r", Uint8Array.of(index));
      await expect(request).rejects.toMatchObject({ code: "remote-error" });
    }
  });

  it("names an invalid protocol, handler or call option", async () => {
    const [alice] = await connect();
    expect(() => alice.send("bob", "", EMPTY)).toThrow(invalid(/^protocol must be/));
    expect(() => alice.send("bob", "é".repeat(128), EMPTY)).toThrow(invalid(/^protocol must be/));
    expect(() => alice.send(1 as never, "m", EMPTY)).toThrow(invalid(/^to must be/));
    expect(() => alice.onMessage("m", undefined as never)).toThrow(invalid(/^handler must be/));
    expect(() => alice.onPeer("up" as never)).toThrow(invalid(/^listener must be/));
    const request = (options: unknown): Promise<unknown> =>
      alice.request("bob", "r", EMPTY, options as never);
    await expect(request({ timeoutMs: "3000" })).rejects.toEqual(invalid(/^timeoutMs must be/));
    await expect(request({ signal: true })).rejects.toEqual(invalid(/^signal must be/));
    await expect(request(3_000)).rejects.toEqual(invalid(/takes an options object/));
    await expect(request(null)).rejects.toEqual(invalid(/takes an options object/));
  });
});

describe("options", () => {
  const required = { nodeId: "alice", clusterId: "test" };

  it.each([
    [undefined, /^nodeId must be/],
    [{ nodeId: "alice" }, /^clusterId must be/],
    [{ ...required, listen: 7001 }, /^listen must be "host:port" or/],
    [{ ...required, listen: { port: "7001" } }, /^listen\.port must be/],
    [{ ...required, listen: { host: "", port: 0 } }, /^listen\.host must be/],
    [{ ...required, peers: ["bob:7001"] }, /^peers must be/],
    [{ ...required, peers: { bob: "bob" } }, /^peers.bob must be an address .the port is missing/],
    [{ ...required, ssl: {} }, /unknown option "ssl"; valid options: .*tls/],
    [{ ...required, flushTimeoutMs: Number.NaN }, /^flushTimeoutMs must be/],
    [{ ...required, nodeId: createClientId(), listen: { port: 0 } }, /is a client ID/],
  ])("createTcpTransport rejects %j", (options, message) => {
    expect(() => createTcpTransport(options as never)).toThrow(invalid(message));
  });
});
