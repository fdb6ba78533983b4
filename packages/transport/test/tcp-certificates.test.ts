import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:tls";
import { inspect } from "node:util";
import { VirtualClock } from "@quorate/runtime/testing";
import { createAuthority } from "@quorate/servers/certificates";
import { describe, expect, it, onTestFinished } from "vitest";
import { bytes, text } from "../src/compliance/bytes.ts";
import { nextPeerEvent } from "../src/compliance/events.ts";
import { createClientId, type TcpTransport, type TlsOptions } from "../src/tcp/index.ts";
import { nextDiagnostic } from "./diagnostics.ts";
import { answer, closed, greeting } from "./raw-peer.ts";
import { tcpClient, tcpNode } from "./tcp-node.ts";

const EMPTY: Uint8Array = new Uint8Array(0);
const EXPIRED = { from: new Date("2020-01-01"), to: new Date("2021-02-03") };
const FUTURE = { from: new Date("2048-04-05"), to: new Date("2049-01-01") };
const authority = await createAuthority();
const aliceTls = await authority.issue("alice");
const bobTls = await authority.issue("bob");

/** Starts a node that responds to "who" with the caller's ID. */
async function server(nodeId: string, tls: TlsOptions): Promise<TcpTransport> {
  const node = tcpNode(nodeId, { tls });
  node.onRequest("who", (from) => bytes(from));
  await node.start();
  return node;
}

async function callAs(nodeId: string, tls: TlsOptions, target: TcpTransport): Promise<string> {
  const client = tcpClient(nodeId, { tls, peers: { [target.nodeId]: target.address } });
  await client.start();
  try {
    return text(await client.request(target.nodeId, "who", EMPTY));
  } finally {
    await client.stop();
  }
}

describe("TLS credentials", () => {
  const otherType = generateKeyPairSync("ed25519").privateKey;
  const pkcs8 = { type: "pkcs8", format: "pem" } as const;
  const encrypted = otherType.export({ ...pkcs8, cipher: "aes-128-cbc", passphrase: "secret" });

  it.each<[string, unknown, RegExp]>([
    ["another certificate's key", { ...aliceTls, key: bobTls.key }, /not the private key of/],
    ["a key of another type", { ...aliceTls, key: otherType.export(pkcs8) }, /not the private key/],
    ["an encrypted key", { ...aliceTls, key: encrypted }, /unencrypted private key/],
    ["a path instead of a key", { ...aliceTls, key: "alice.key" }, /^tls\.key must contain/],
    [
      "a key instead of a certificate",
      { ...aliceTls, cert: aliceTls.key },
      /^tls\.cert contains no/,
    ],
    ["a path instead of a CA", { ...aliceTls, ca: "ca.pem" }, /^tls\.ca contains no/],
    ["a truncated CA", { ...aliceTls, ca: aliceTls.ca.slice(0, 200) }, /corrupt certificate/],
    ["a missing CA", { cert: aliceTls.cert, key: aliceTls.key }, /^tls\.ca must be/],
    ["a key instead of the options", aliceTls.key, /^tls must be an object, not a string$/],
  ])("with %s are rejected at creation, and the error has no key", async (_, tls, message) => {
    const create = async (): Promise<unknown> => tcpClient("alice", { tls: tls as TlsOptions });
    const error = await create().catch((cause: unknown) => cause);
    expect(error).toMatchObject({
      code: "invalid-option",
      message: expect.stringMatching(message),
    });
    expect(inspect(error)).not.toMatch(/PRIVATE KEY|MIG/);
  });
});

describe("a certificate", () => {
  it.each([
    ["db1.internal", "db1.internal:7001"],
    ["*.db.internal", "one.db.internal:7001"],
    ["127.0.0.1", "127.0.0.1:7001"],
    ["::1", "[::1]:7001"],
  ])("for the host %s is valid for the node ID %s, in both directions", async (host, nodeId) => {
    const tls = await authority.issue(host);
    expect(await callAs(nodeId, tls, await server("alice", aliceTls))).toBe(nodeId);
    expect(await callAs("bob", bobTls, await server(nodeId, tls))).toBe("bob");
  });

  it.each([
    ["db1.internal", "db2.internal:7001"],
    ["db1.internal", ".internal:7001"],
    ["127.0.0.1", "127.0.0.2:7001"],
    ["*.db.internal", "one.db.internal"],
    ["app", "client#1"],
  ])("for %s is not valid for the node ID %s", async (host, nodeId) => {
    const call = callAs(nodeId, await authority.issue(host), await server("alice", aliceTls));
    await expect(call).rejects.toMatchObject({ code: "refused" });
  });

  it("for any name is valid for a client ID, but only if the CA signed it", async () => {
    const alice = await server("alice", aliceTls);
    const id = createClientId();
    expect(await callAs(id, bobTls, alice)).toBe(id);
    const foreign = { ...(await (await createAuthority()).issue("app")), ca: aliceTls.ca };
    await expect(callAs(createClientId(), foreign, alice)).rejects.toMatchObject({
      code: "unreachable",
      message: expect.stringMatching(/rejected this node's certificate: .* not trusted/),
    });
  });

  it("is required of a client, also in a resumed TLS session", async () => {
    const alice = await server("alice", aliceTls);
    let session: Buffer | undefined;
    for (const isResumed of [false, true]) {
      const options = { ...alice.address, ca: aliceTls.ca, servername: "alice" };
      const socket = connect({ ...options, ...(session && { session }) });
      onTestFinished(() => void socket.destroy());
      socket.on("session", (ticket) => (session = ticket));
      await once(socket, "secureConnect");
      expect(socket.isSessionReused()).toBe(isResumed);
      socket.write(greeting(createClientId(), "alice"));
      expect(await answer(socket)).toMatchObject({ refused: "no TLS certificate was presented" });
      await closed(socket);
    }
  });
});

describe.each([
  ["expired", EXPIRED, "the TLS certificate for CN=old expired on 2021-02-03T00:00:00.000Z"],
  ["not yet valid", FUTURE, "the TLS certificate for CN=old is not valid before 2048-04-05"],
])("a certificate that is %s", (_, validity, reason) => {
  const failure = { code: "unreachable", message: expect.stringContaining(reason) };

  it("on a client is named with its date on both sides, until it is renewed", async () => {
    const alice = await server("alice", aliceTls);
    const tls = await authority.issue("old", validity);
    const old = tcpClient("old", { tls, peers: { alice: alice.address } });
    await old.start();
    await expect(old.request("alice", "who", EMPTY)).rejects.toMatchObject(failure);
    expect(old.explain().join()).toContain(reason);
    expect(alice.explain().join()).toContain(reason);
    const renewed = await authority.issue("old");
    const up = nextPeerEvent(old, "alice", "up");
    old.reloadTls(renewed);
    await up;
    expect([old.explain(), alice.explain()]).toEqual([[], []]);
  });

  it("on a server is named with its date on both sides, and in a request's timeout", async () => {
    const old = await server("old", await authority.issue("old", validity));
    const clock = new VirtualClock();
    const reconnectBackoffMs = { min: 60_000, max: 60_000 };
    const options = { tls: bobTls, peers: { old: old.address }, reconnectBackoffMs };
    const bob = tcpClient("bob", options, { clock });
    const failed = nextDiagnostic("unreachable", "bob");
    await bob.start();
    expect((await failed).reason).toContain(reason);
    expect(old.explain().join()).toContain(reason);
    expect(bob.explain().join()).toContain(reason);
    const outcome = Promise.allSettled([bob.request("old", "who", EMPTY)]);
    await clock.advance(4_000);
    expect(await outcome).toMatchObject([{ reason: failure }]);
  });
});

describe("reloadTls", () => {
  it("applies to new connections and leaves open ones alone", async () => {
    const alice = await server("alice", aliceTls);
    const bob = tcpClient("bob", { tls: bobTls, peers: { alice: alice.address } });
    await bob.start();
    await bob.request("alice", "who", EMPTY);
    const next = await createAuthority();
    alice.reloadTls(await next.issue("alice"));
    expect(await callAs("carol", await next.issue("carol"), alice)).toBe("carol");
    const stale = { ...(await authority.issue("dave")), ca: (await next.issue("dave")).ca };
    await expect(callAs("dave", stale, alice)).rejects.toMatchObject({ code: "unreachable" });
    expect(text(await bob.request("alice", "who", EMPTY))).toBe("bob");
  });

  it("rejects unusable credentials and continues with the previous ones", async () => {
    const alice = await server("alice", aliceTls);
    const expired = await authority.issue("alice", EXPIRED);
    expect(() => alice.reloadTls({ ...aliceTls, key: bobTls.key })).toThrow(/not the private key/);
    expect(() => alice.reloadTls(expired)).toThrow(/expired on 2021-02-03/);
    expect(() => alice.reloadTls(bobTls)).toThrow(/issued for CN=bob/);
    expect(() => tcpNode("alice").reloadTls(aliceTls)).toThrow(/without the tls option/);
    expect(await callAs("bob", bobTls, alice)).toBe("bob");
  });
});
