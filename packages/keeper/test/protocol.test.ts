import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createAuthority } from "@quorate/servers/certificates";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import { describe, expect, it, onTestFinished } from "vitest";
import { OPEN_ACL } from "../src/core/acl.ts";
import type { Keeper } from "../src/index.ts";
import { OPCODE, STATUS } from "../src/protocol/codes.ts";
import {
  authenticate,
  create,
  encodeRequest,
  FLAG,
  multi,
  RawClient,
  request,
} from "./raw-client.ts";
import { sendText, settledRequests, stallableDisk, startTestKeeper } from "./test-keeper.ts";
import { CLOSED, exists, getData, MIB, start } from "./protocol-requests.ts";

const PING = request(OPCODE.ping);

describe("malformed input", () => {
  it("accepts a request just below 1 MiB, and reports one of 1 MiB", async () => {
    const { client, errors } = await start();
    const room = MIB - (encodeRequest(create("/a")).length - 4);
    expect((await client.call(create("/a", "x".repeat(room - 1)))).body.stat?.length).toBe(
      room - 1,
    );
    await expect(client.call(create("/b", "x".repeat(room)))).rejects.toThrow(CLOSED);
    expect(errors).toMatchObject([{ code: "corrupt" }]);
  });

  it("closes a connection that sends no handshake", async () => {
    const { keeper, clock } = await start();
    const silent = new RawClient(keeper.port);
    await expect.poll(() => keeper.metrics().connections).toBe(2);
    await clock.advance(11_000);
    await silent.closed;
    expect(keeper.metrics().connections).toBe(1);
  });
});

it("answers unsupported operations with -6, and keeps the connection", async () => {
  const { client } = await start();
  const createTtl = request(21, "/a", "", { acl: OPEN_ACL }, 5, 1_000n);
  const [reconfig, sasl] = [request(16, "", "", "", -1n), request(102, "")];
  const inMulti = [multi([create("/a"), createTtl]), multi([exists("/")], OPCODE.multiRead)];
  for (const each of [createTtl, create("/a", "", 5), reconfig, sasl, request(999), ...inMulti])
    expect((await client.call(each)).status).toBe(STATUS.unimplemented);
  expect((await client.call(exists("/a"))).status).toBe(STATUS.noNode);
});

it("reveals no change of an unreadable znode through setWatches", async () => {
  const { keeper, client } = await start();
  await client.call(authenticate("ada:secret"));
  await client.call(create("/a", "", 0, [{ permissions: 31, scheme: "auth", id: "" }]));
  const stranger = await RawClient.open(keeper.port);
  for (const each of [client, stranger])
    await each.call(request(OPCODE.setWatches, 0n, ["/a"], ["/a"], ["/a"]));
  expect(client.events.toSorted()).toEqual(["changed /a", "children /a", "created /a"]);
  expect(stranger.events).toEqual([]);
});

it("sends an event with the zxid of its change", async () => {
  const { client } = await start();
  await client.call(exists("/a", true));
  const { zxid } = await client.call(create("/a"));
  expect(client.eventZxids).toEqual([zxid]);
});

it("tells a client of replaced data that its session has expired", async () => {
  const { keeper } = await start();
  expect((await RawClient.open(keeper.port, { id: 7n, zxid: 99 })).session.timeoutMs).toBe(0);
  await expect(RawClient.open(keeper.port, { zxid: 99 })).rejects.toThrow(CLOSED);
});

describe("limits", () => {
  it("accepts requests up to maxRequestBytes", async () => {
    const { client } = await start({ maxRequestBytes: 5 * MIB });
    expect((await client.call(create("/a", "x".repeat(5 * MIB - 99)))).status).toBe(STATUS.ok);
    await expect(client.call(create("/b", "x".repeat(5 * MIB)))).rejects.toThrow(CLOSED);
  });

  it.each([
    { what: "2,000 requests", count: 5_000, bytes: 0, taken: 2_000 },
    { what: "4 MiB of requests", count: 12, bytes: MIB / 2, taken: 8 },
  ])(
    "stops reading at $what that wait for the disk, and then answers all in order",
    async ({ count, bytes, taken }) => {
      const disk = stallableDisk();
      const { keeper, client } = await start({}, disk.fileSystem);
      const resume = disk.stall();
      onTestFinished(resume);
      const calls = Array.from({ length: count }, () =>
        client.call(request(OPCODE.setData, "/", "x".repeat(bytes), -1)),
      );
      expect(await settledRequests(keeper, taken)).toBe(taken);
      resume();
      const versions = (await Promise.all(calls)).map(({ body }) => body.stat?.version);
      expect(versions).toEqual(calls.map((_, at) => at + 1));
    },
  );

  it("disconnects a client with 64 MiB of unread responses", async () => {
    const { keeper, client, errors } = await start();
    await client.call(create("/a", "x".repeat(MIB / 2)));
    // Reads between two writes cannot wait for the client.
    const sent = [create("/b"), ...Array.from({ length: 200 }, () => getData("/a")), create("/c")];
    client.socket.pause().write(Buffer.concat(sent.map((each) => encodeRequest(each))));
    await expect.poll(() => errors, { timeout: 60_000 }).toMatchObject([{ code: "too-many" }]);
    expect(keeper.metrics().connections).toBe(0);
    await client.disconnect();
  });

  it("accepts 16 identities, however often they are repeated", async () => {
    const { client } = await start();
    for (let at = 0; at < 40; at++) await client.call(authenticate(`user${at % 16}:secret`));
    expect((await client.call(request(OPCODE.whoAmI))).body.names).toHaveLength(16);
    expect((await client.call(authenticate("another:secret"))).status).toBe(STATUS.authFailed);
    await client.closed;
  });

  it.each([
    ["an unknown scheme", authenticate("ada", "other")],
    ["credentials above 1 KiB", authenticate("x".repeat(1_025))],
  ])("rejects %s, and disconnects", async (_, sent) => {
    const { client } = await start();
    expect((await client.call(sent)).status).toBe(STATUS.authFailed);
    await client.closed;
  });
});

it("answers the four-letter commands", async () => {
  const { keeper, client } = await start();
  const { zxid } = await client.call(create("/a"));
  expect(await sendText(keeper, "ruok\n")).toBe("imok");
  expect(await sendText(keeper, "isro")).toBe("rw");
  expect(await sendText(keeper, "envi")).toMatch(/^zookeeper\.version=3\.9\.0/m);
  expect(await sendText(keeper, "srvr")).toContain(
    `Zxid: 0x${zxid.toString(16)}\nMode: standalone\nNode count: 5\n`,
  );
  expect(await sendText(keeper, "dump")).toContain("dump is not supported");
});

describe("client TLS", () => {
  const open = ({ port }: Keeper, options: ConnectionOptions): Promise<RawClient> =>
    RawClient.open(connectTls({ host: "127.0.0.1", port, ...options }));

  it("serves clients over TLS, and none without it", async () => {
    const { ca, cert, key } = await (await createAuthority()).issue("127.0.0.1");
    const keeper = await startTestKeeper({ clientTls: { cert, key } });
    await expect(RawClient.open(keeper.port)).rejects.toThrow(CLOSED);
    const client = await open(keeper, { ca });
    expect((await client.call(create("/a"))).status).toBe(STATUS.ok);
  });

  it("admits only clients with a certificate of its authority, if it requests one", async () => {
    const authority = await createAuthority();
    const own = await authority.issue("127.0.0.1");
    const foreign = await (await createAuthority()).issue("ada");
    const keeper = await startTestKeeper({ clientTls: { ...own, requestCert: true } });
    await expect(open(keeper, { ca: own.ca })).rejects.toThrow(CLOSED);
    await expect(open(keeper, { ...foreign, ca: own.ca })).rejects.toThrow(CLOSED);
    expect(keeper.metrics().sessions).toBe(0);
    const client = await open(keeper, await authority.issue("ada"));
    expect((await client.call(create("/a"))).status).toBe(STATUS.ok);
  });
});

describe("options", () => {
  it.each<[object, string]>([
    [{ port: 65_536 }, "port"],
    [{ port: undefined, clientPort: 0 }, "clientPort"],
    [{ host: "" }, "host"],
    [{ host: "0.0.0.0" }, "requires clientTls"],
    [{ clientTls: {} }, "needs cert and key"],
    [{ consensus: "paxos" }, "consensus"],
    [{ minSessionTimeoutMs: 70_000 }, "must not exceed"],
    [{ containerIntervalMs: 0 }, "containerIntervalMs"],
  ])("rejects %j", async (options, message) => {
    await expect(startTestKeeper(options)).rejects.toMatchObject({
      code: "invalid-option",
      message: expect.stringContaining(message),
    });
  });

  it("listens on loopback by default", async () => {
    const { keeper } = await start();
    expect(keeper.clientAddress).toBe(`127.0.0.1:${keeper.port}`);
  });

  it("releases its directory if the port is taken", async () => {
    const { port } = await startTestKeeper();
    const fileSystem = new MemoryFileSystem();
    await expect(startTestKeeper({ port }, { fileSystem })).rejects.toMatchObject({
      code: "EADDRINUSE",
    });
    await startTestKeeper({}, { fileSystem });
  });

  it("clamps session timeouts", async () => {
    const { keeper } = await start({ minSessionTimeoutMs: 2_000, maxSessionTimeoutMs: 9_000 });
    const clients = await Promise.all(
      [-1, 3_000, 10_000].map((timeoutMs) => RawClient.open(keeper.port, { timeoutMs })),
    );
    expect(clients.map(({ session }) => session.timeoutMs)).toEqual([2_000, 3_000, 9_000]);
  });
});

describe("lifetimes", () => {
  it("deletes a container once it has had children and has none", async () => {
    const { client, clock } = await start();
    for (const path of ["/unused", "/used", "/outer", "/outer/inner"])
      await client.call(create(path, "", FLAG.container));
    for (const path of ["/used/a", "/outer/inner/a"]) await client.call(create(path));
    await client.call(request(OPCODE.delete, "/outer/inner/a", -1));
    await client.call(exists("/outer", true));
    for (let second = 0; second < 4; second++) {
      await clock.advance(1_000);
      await client.call(request(OPCODE.sync, "/"));
    }
    const { body } = await client.call(request(OPCODE.getChildren, "/", false));
    expect(body.names).toEqual(["unused", "used", "zookeeper"]);
    expect(client.events).toEqual(["deleted /outer"]);
  });

  it("keeps sessions across a restart, and expires those that do not return", async () => {
    const fileSystem = new MemoryFileSystem();
    const first = await start({}, fileSystem);
    const absent = await RawClient.open(first.keeper.port, { timeoutMs: 2_000 });
    await first.client.call(create("/stays", "", FLAG.ephemeral));
    await absent.call(create("/goes", "", FLAG.ephemeral));
    await first.keeper.stop();
    await expect(first.client.call(PING)).rejects.toThrow(CLOSED);

    const { keeper, clock } = await start({}, fileSystem);
    const { session } = first.client;
    const impostor = await RawClient.open(keeper.port, { ...session, password: "x".repeat(16) });
    expect(impostor.session).toMatchObject({ id: 0n, timeoutMs: 0 });
    const client = await RawClient.open(keeper.port, session);
    expect(client.session).toEqual(session);
    expect((await client.call(exists("/goes", true))).status).toBe(STATUS.ok);
    await clock.advance(3_000);
    await client.call(request(OPCODE.sync, "/"));
    expect(client.events).toEqual(["deleted /goes"]);
    expect((await client.call(exists("/stays"))).body.stat?.owner).toBe(session.id);
    expect((await RawClient.open(keeper.port, absent.session)).session.timeoutMs).toBe(0);
  });
});
