import { type FileSystem, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createAuthority } from "@quorate/servers/certificates";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import { describe, expect, it, onTestFinished } from "vitest";
import { OPEN_ACL } from "../src/core/acl.ts";
import type { Keeper, KeeperOptions } from "../src/index.ts";
import { OPCODE, STATUS } from "../src/protocol/codes.ts";
import {
  authenticate,
  create,
  encodeHandshake,
  encodeRequest,
  FLAG,
  multi,
  RawClient,
  type Request,
  request,
} from "./raw-client.ts";
import { sendText, settledRequests, stallableDisk, startTestKeeper } from "./test-keeper.ts";

const MIB = 1_024 * 1_024;
const CLOSED = "the connection is closed";
const PING = request(OPCODE.ping);
const exists = (path: string, watch = false): Request => request(OPCODE.exists, path, watch);
const getData = (path: string): Request => request(OPCODE.getData, path, false);

/** Starts a keeper whose time stands still, and connects a client. */
async function start(
  options: Partial<KeeperOptions> = {},
  fileSystem: FileSystem = new MemoryFileSystem(),
) {
  const clock = new VirtualClock();
  const errors: Error[] = [];
  const keeper = await startTestKeeper(
    { onClientError: (error) => errors.push(error), ...options },
    { clock, fileSystem },
  );
  return { keeper, clock, errors, client: await RawClient.open(keeper.port) };
}

function framed(contents: Buffer, length = contents.length): Buffer {
  const frame = Buffer.concat([Buffer.alloc(4), contents]);
  frame.writeInt32BE(length);
  return frame;
}

describe("malformed input", () => {
  const changes = [
    create("/a", "data"),
    request(OPCODE.setData, "/a", null, -1),
    request(OPCODE.delete, "/a", 0),
  ];
  const requests = [
    ...changes,
    multi([...changes, request(OPCODE.check, "/", -1)]),
    multi([getData("/a"), request(OPCODE.getChildren, "/", false)], OPCODE.multiRead),
    request(OPCODE.setAcl, "/a", { acl: OPEN_ACL }, -1),
    request(OPCODE.sync, "/"),
    request(OPCODE.setWatches2, 0n, ["/a"], ["/b"], ["/"], ["/c"], ["/d"]),
    request(OPCODE.addWatch, "/", 1),
    request(OPCODE.removeWatches, "/", 3),
    request(OPCODE.getEphemerals, "/"),
    exists("/a", true),
    authenticate("ada:secret"),
  ].map((each) => encodeRequest(each).subarray(4));
  // Without its last byte, which is optional.
  const handshake = encodeHandshake().subarray(4, -1);

  it("closes only its own connection, and never reaches the log", async () => {
    const { keeper, client: bystander } = await start();
    const random = seededRandom("mutations");
    const below = (limit: number): number => Math.floor(random.next() * limit);
    const outcomes = new Set<boolean>();
    for (let round = 0; round < 400; round++) {
      const isHandshake = round % 5 === 0;
      const valid = Buffer.from(isHandshake ? handshake : requests[below(requests.length)]!);
      const mutation = below(4);
      if (mutation === 2) valid[below(valid.length)] = below(256);
      if (mutation === 3)
        valid.writeInt32BE(
          [-1, -2, 0, 2 ** 31 - 1, -(2 ** 31)][below(5)]!,
          below(valid.length - 3),
        );
      // The response to the xid -1 would look like an event.
      if (!isHandshake) valid.writeInt32BE(1);
      const frame =
        mutation === 0
          ? framed(valid.subarray(0, below(valid.length)))
          : framed(valid, mutation === 1 ? [MIB, -1, 2 ** 30][below(3)] : undefined);
      const client = isHandshake ? new RawClient(keeper.port) : await RawClient.open(keeper.port);
      const { commitIndex } = keeper.metrics();
      const isAnswered = await client.exchange(frame).then(
        () => true,
        () => false,
      );
      const label = frame.toString("hex");
      if (mutation < 2) expect(isAnswered, label).toBe(false);
      await bystander.call(request(OPCODE.sync, "/"));
      // A handshake with a zxid from the future is well-formed, and only the log can refute it.
      const isFromFuture = isHandshake && mutation >= 2 && valid.readBigInt64BE(4) > 0n;
      if (!isAnswered && !isFromFuture)
        expect(keeper.metrics().commitIndex, label).toBe(commitIndex + 1);
      outcomes.add(isAnswered);
      await client.disconnect();
    }
    expect(outcomes.size).toBe(2);
    expect(keeper.health().isAlive).toBe(true);
  });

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

  it("stops reading from a client that does not read, and continues when it does", async () => {
    const { keeper, client } = await start();
    await client.call(create("/a", "x".repeat(MIB / 2)));
    client.socket.pause();
    const calls = Array.from({ length: 200 }, () =>
      client.call(getData("/a")).then(({ status }) => status),
    );
    expect(await settledRequests(keeper, 2)).toBeLessThan(calls.length);
    client.socket.resume();
    expect(new Set(await Promise.all(calls))).toEqual(new Set([STATUS.ok]));
  });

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

  it("disconnects a client with 128 MiB of watches, and frees them", async () => {
    const { keeper, client, errors } = await start();
    const watch = (at: number): Promise<unknown> =>
      client.call(exists(`/${at}`.padEnd(MIB - 100, "x"), true));
    for (let at = 0; at < 128; at++) await watch(at);
    expect(keeper.metrics().watches).toBe(128);
    await expect(watch(128)).rejects.toThrow(CLOSED);
    expect(errors).toMatchObject([{ code: "too-many" }]);
    expect(keeper.metrics().watches).toBe(0);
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
