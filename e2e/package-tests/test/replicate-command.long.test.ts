import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createKey, EncryptedFileSystem, KeyDirectory } from "@quorate/encryption";
import * as paxos from "@quorate/paxos";
import * as raft from "@quorate/raft";
import { runCommandLine } from "@quorate/replication/command/internal";
import { freePort } from "@quorate/servers";
import { createAuthority } from "@quorate/servers/certificates";
import { createBucket, missing, s3Variables, startSeaweedfs } from "@quorate/test-kit/seaweedfs";
import { createClientId, createTcpTransport } from "@quorate/transport/tcp";
import { describe, expect, onTestFinished, test, vi } from "vitest";

const EVENTUALLY = { timeout: 30_000, interval: 100 };
const ESCAPES = "\u001B[2J\u009B\u202E\nsecond line";

const shop = raft.defineState({
  state: { rooms: new Map(), isOpen: false },
  actions: {
    put: (state, name, value) => void state.rooms.set(name, value),
    plan(_, name, afterMs) {
      this.schedule(name, this.now + afterMs, "open", ESCAPES);
    },
    open(state) {
      if (!state.rooms.has("key")) throw new Error(`no key ${ESCAPES}`);
      state.isOpen = true;
    },
  },
});

/** Runs the command in this process. */
async function run(...args: string[]) {
  const output = { stdout: "", stderr: "" };
  const spies = (["stdout", "stderr"] as const).map((name) =>
    vi.spyOn(process[name], "write").mockImplementation((text, done) => {
      output[name] += text;
      done?.();
      return true;
    }),
  );
  try {
    await runCommandLine([process.execPath, import.meta.filename, ...args]);
    return { ...output, code: process.exitCode ?? 0 };
  } finally {
    process.exitCode = undefined;
    for (const spy of spies) spy.mockRestore();
    process.stdout.removeAllListeners("error");
  }
}

function createLab(replicate = raft.replicate) {
  const scratch = mkdtempSync(join(tmpdir(), "quorate-replicate-"));
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  const nodes = [];
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.stop()));
    rmSync(scratch, { recursive: true });
    warn.mockRestore();
  });
  let count = 0;
  const start = async (options = {}, dependencies = {}) => {
    const place = { directory: join(scratch, `node-${count++}`), listen: "127.0.0.1:0" };
    const node = await replicate(
      { ...shop, ...place, serveClients: true, ...options },
      dependencies,
    );
    nodes.push(node);
    return node;
  };
  return {
    scratch,
    start,
    startThree: async (options = {}) => {
      const peers = await Promise.all([0, 1, 2].map(async () => `127.0.0.1:${await freePort()}`));
      const three = await Promise.all(peers.map((listen) => start({ listen, peers, ...options })));
      await Promise.all(three.map((node) => node.ready()));
      return three;
    },
    flagsOf: (tls) =>
      ["ca", "cert", "key"].flatMap((name) => {
        const file = join(scratch, `${name}-${count++}.pem`);
        writeFileSync(file, tls[name]);
        return [`--${name}`, file];
      }),
  };
}

const on = (node, ...args) => run("--nodes", node.address, ...args);
const json = async (node, ...args) => JSON.parse((await on(node, "--json", ...args)).stdout);

describe.each([
  ["Raft", raft.replicate],
  ["Paxos", paxos.replicate],
])("on %s", (_, replicate) => {
  test("any node shows all members, and changes the leader and the members", async () => {
    const { startThree, start } = createLab(replicate);
    const [a, b, c] = await startThree();
    const learner = await start({ join: a.address, voting: false });
    await expect.poll(() => on(b, "status"), EVENTUALLY).toMatchObject({ code: 0 });
    expect(await json(learner, "leader", "transfer", c.address)).toEqual({ leader: c.address });
    expect((await json(c, "leader", "transfer")).leader).toMatch(
      new RegExp(`${a.address}|${b.address}`),
    );
    await on(b, "leader", "transfer", a.address);
    await c.actions.put("first", 0);
    await c.stop();
    for (const name of ["x", "y", "z"]) await a.actions.put(name, 1);

    const { code, stdout } = await run("--nodes", `${c.address},${b.address}`, "status", "--json");
    const report = JSON.parse(stdout);
    expect([code, report]).toMatchObject([
      1,
      { clusterId: a.status().clusterId, leader: a.address, isHealthy: false },
    ]);
    expect(
      Object.fromEntries(report.members.map((member) => [member.address, member])),
    ).toMatchObject({
      [a.address]: { role: "leader", state: "ready", version: 1, lag: 0 },
      [learner.address]: { role: "learner", state: "ready" },
      [c.address]: {
        role: "voter",
        state: "down",
        version: null,
        lag: expect.toSatisfy((lag) => lag >= 3),
      },
    });

    expect(await on(b, "members", "promote", learner.address)).toMatchObject({ code: 0 });
    expect(await on(b, "members", "remove", c.address)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("--yes"),
    });
    expect(a.status().voters).toHaveLength(4);
    expect(await on(b, "members", "remove", c.address, "--yes")).toMatchObject({ code: 0 });
    expect(await on(b, "members", "remove", c.address, "--yes")).toMatchObject({ code: 2 });
    expect(await on(a, "members", "remove", a.address, "--yes")).toMatchObject({ code: 0 });
    await expect.poll(() => on(b, "status"), EVENTUALLY).toMatchObject({ code: 0 });
    expect(b.status().voters.toSorted()).toEqual([b.address, learner.address].toSorted());
  });
});

test("get shows every kind of value, limits a large one, and keeps stored text from the terminal", async () => {
  const { start, scratch } = createLab();
  const node = await start();
  const lobby = {
    at: new Date(0),
    big: 5n,
    tags: new Set(["a"]),
    ids: new Map([[7, [NaN, undefined]]]),
    bytes: Buffer.from("hi"),
    $map: 1,
    [ESCAPES]: ESCAPES,
  };
  await node.actions.put("a.b", Object.assign(lobby, { self: lobby }));
  await node.actions.put("long", {
    text: "x".repeat(1_000_000),
    list: Array.from({ length: 5_000 }, (_, at) => at),
  });
  const { stdout } = await on(node, "get", 'rooms["a.b"]');
  const escaped = String.raw`"\u001b[2J\u009b\u202e\nsecond line"`;
  expect(stdout.split("\n")).toEqual([
    "{",
    "  at: 1970-01-01T00:00:00.000Z,",
    "  big: 5n,",
    '  tags: Set {"a"},',
    "  ids: Map {7 => [NaN, undefined]},",
    "  bytes: <bytes 6869>,",
    "  $map: 1,",
    `  ${escaped}: ${escaped},`,
    "  self: [circular]",
    "}",
    "",
  ]);
  expect(await json(node, "get", 'rooms["a.b"]')).toMatchObject({
    isComplete: true,
    value: { big: { $bigint: "5" }, tags: { $set: ["a"] }, $$map: 1, [ESCAPES]: ESCAPES },
  });
  expect(await json(node, "get", 'rooms["a.b"].ids.7[0]')).toMatchObject({
    value: { $number: "NaN" },
  });
  expect(await json(node, "get", "rooms.long", "--limit", "2")).toMatchObject({
    isComplete: false,
    value: { text: { $more: 999_000 }, list: [0, 1, { $more: 4_998 }] },
  });
  expect(await on(node, "get", "rooms.constructor")).toMatchObject({ code: 1, stdout: "" });
  const file = join(scratch, "shop.backup");
  await on(node, "backup", file);
  expect(await run("get", 'rooms["a.b"]', "--backup", file)).toMatchObject({ code: 0, stdout });
});

test("timers are listed, rerun, discarded and cancelled", async () => {
  const node = await createLab().start();
  for (const [name, afterMs] of [
    ["one", 0],
    ["two", 0],
    ["later", 1e6],
  ])
    await node.actions.plan(name, afterMs);
  await expect
    .poll(() => json(node, "timers", "list", "--failed"), EVENTUALLY)
    .toMatchObject({ total: 2 });
  const { stdout } = await on(node, "timers", "list");
  expect(stdout.trimEnd().split("\n")).toHaveLength(4);
  expect(stdout + (await on(node, "status")).stdout).not.toMatch(/[^\P{Cc}\n]|\p{Bidi_Control}/u);
  expect(await json(node, "timers", "list", "--limit", "1")).toMatchObject({
    total: 3,
    timers: [{ name: "later", args: [ESCAPES] }],
  });
  await node.actions.put("key", 1);
  const codes = [];
  for (const line of [
    "discard one",
    "discard one --yes",
    "discard one --yes",
    "rerun",
    "rerun two --all",
    "discard --prefix none --yes",
    "rerun --all",
    "cancel later --yes",
  ])
    codes.push((await on(node, "timers", ...line.split(" "))).code);
  expect(codes).toEqual([2, 0, 1, 2, 2, 0, 0, 0]);
  await expect
    .poll(() => on(node, "get", "isOpen"), EVENTUALLY)
    .toMatchObject({ stdout: "true\n" });
  expect((await on(node, "timers", "list")).stdout).toBe("no timers\n");
});

test("a backup on the operator's machine restores into a new cluster only, and never if it is corrupt", async () => {
  const { start, scratch } = createLab();
  const [source, fresh] = [await start(), await createLab(paxos.replicate).start()];
  await source.actions.put("large", "x".repeat(5_000_000));
  const [file, torn] = [join(scratch, "shop.backup"), join(scratch, "torn")];
  expect(await json(source, "backup", file)).toEqual({ file, bytes: readFileSync(file).length });
  expect(await on(source, "backup", file)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("already exists"),
  });
  writeFileSync(torn, readFileSync(file).subarray(0, -1));
  expect(await on(fresh, "restore", torn, "--yes")).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("corrupt"),
  });
  expect(await on(fresh, "restore", `${torn}-missing`, "--yes")).toMatchObject({ code: 2 });
  expect(await on(source, "restore", file, "--yes")).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("new cluster"),
  });
  expect(await on(fresh, "restore", file, "--yes")).toMatchObject({ code: 0 });
  expect(await fresh.read(({ rooms }) => rooms.get("large").length)).toBe(5_000_000);
  expect(readdirSync(join(scratch, "node-0")).join()).not.toContain("staged");
});

test("a cluster that waits for its first backup says so, and starts empty only when told to", async () => {
  const { start, scratch } = createLab();
  const node = await start({ restoreFrom: join(scratch, "backups") });
  await expect
    .poll(() => on(node, "status"), EVENTUALLY)
    .toMatchObject({ code: 1, stdout: expect.stringContaining("restore --empty") });
  expect(await on(node, "restore", "--empty", "--yes")).toMatchObject({ code: 0 });
  expect(await on(node, "get")).toMatchObject({ stdout: "{rooms: Map {}, isOpen: false}\n" });
});

test("the backup of an encrypted node stays encrypted, and another node with the key restores it", async () => {
  const { start, scratch } = createLab();
  await createKey(join(scratch, "keys"));
  const fileSystem = new EncryptedFileSystem({
    keys: await KeyDirectory.open(join(scratch, "keys")),
  });
  const [source, fresh] = [await start({}, { fileSystem }), await start({}, { fileSystem })];
  await source.actions.put("secret", "swordfish");
  const file = join(scratch, "shop.backup");
  expect(await on(source, "backup", file)).toMatchObject({ code: 0 });
  expect(readFileSync(file).includes("swordfish")).toBe(false);
  expect(await on(fresh, "restore", file, "--yes")).toMatchObject({ code: 0 });
  expect((await on(fresh, "get", "rooms.secret")).stdout).toBe('"swordfish"\n');
});

test("history finds a call, get shows the state before it, and restore returns one path to that", async () => {
  const { start, scratch } = createLab();
  const to = join(scratch, "backups");
  const node = await start({ backups: { to }, build: "4f2a" });
  await node.actions.put("ada@example.com", { posts: [ESCAPES] });
  await node.actions.put("ada@example.com", "damaged");
  await node.actions.put("lobby", 1);
  const path = 'rooms["ada@example.com"]';
  const { stdout } = await on(node, "history", "--path", path);
  expect(stdout).toMatch(
    / put\("ada@example.com", "damaged"\)\n  rooms\["ada@example.com"\]: {posts: \[.+\]} -> "damaged"\n$/,
  );
  expect(stdout).not.toContain("\u001B");
  const { changes } = await json(node, "history", "--since", "2020-01-01", "--path", path);
  const bad = changes[1].position;
  await expect
    .poll(() => on(node, "status"), EVENTUALLY)
    .toMatchObject({
      stdout: expect.stringMatching(/ 4f2a [^]*history: since .+, backups 0.0 s behind/),
    });
  const posts = { value: { posts: [ESCAPES] } };
  expect(await json(node, "get", path, "--before", bad)).toMatchObject(posts);
  await expect
    .poll(
      async () =>
        JSON.parse((await run("get", path, "--backup", to, "--before", bad, "--json")).stdout),
      EVENTUALLY,
    )
    .toMatchObject(posts);
  expect(
    JSON.parse((await run("history", "--backup", to, "--since", bad, "--json")).stdout).changes,
  ).toMatchObject([{ args: ["lobby", 1] }]);
  for (const at of ["2999-01-01", "yesterday", "25:00"])
    expect((await on(node, "get", "--at", at)).code).toBe(2);
  expect((await on(node, "get", "--at", "3d")).code).toBe(1);

  const restore = ["restore", "--path", path];
  expect((await on(node, ...restore, "--before", bad)).code).toBe(2);
  const { replaced } = await json(node, ...restore, "--before", bad, "--yes");
  expect(await node.read(({ rooms }) => [...rooms.values()])).toEqual([posts.value, 1]);
  await on(node, ...restore, "--at", replaced, "--yes");
  expect(await node.read(({ rooms }) => [...rooms.values()])).toEqual(["damaged", 1]);
});

test("the history of an encrypted node stays encrypted, and restores with the key", async () => {
  const { start, scratch } = createLab();
  await createKey(join(scratch, "keys"));
  const keys = await KeyDirectory.open(join(scratch, "keys"));
  const backups = { to: join(scratch, "backups") };
  const source = await start({ backups }, { fileSystem: new EncryptedFileSystem({ keys }) });
  await source.actions.put("first", 1);
  await expect.poll(() => source.metrics().backups, EVENTUALLY).toBe(1);
  await source.actions.put("second", 2);
  expect((await json(source, "history")).changes).toHaveLength(2);
  await source.stop();
  for (const directory of [join(scratch, "node-0/history"), join(backups.to, "history")]) {
    const heads = readdirSync(directory).map((name) =>
      readFileSync(join(directory, name), "latin1").slice(0, 18),
    );
    expect(new Set(heads)).toEqual(new Set(["quorate-encrypted-"]));
  }
  const restored = await start({ backups }, { fileSystem: new EncryptedFileSystem({ keys }) });
  expect(await restored.read(({ rooms }) => [...rooms.keys()])).toEqual(["first", "second"]);
});

test("a wrong command line exits with 2, and a cluster that is down with 3", async () => {
  const nodes = ["--nodes", `127.0.0.1:${await freePort()}`];
  const wrong = [
    "",
    "stat",
    "members",
    "members remove",
    "status x",
    "status --yes",
    "get a..b",
    "get --limit 0",
    "restore",
    "status --ca x",
    "constructor",
  ];
  for (const line of wrong)
    expect([line, await run(...nodes, ...line.split(" ").filter(Boolean))]).toMatchObject([
      line,
      { code: 2, stdout: "" },
    ]);
  expect(await run(...nodes, "members", "promote", "a:1")).toMatchObject({ code: 3 });
  expect(await run("timers", "--help")).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("rerun [name]"),
  });
});

test("a change whose stream breaks exits with 4, and is not sent to another node", async () => {
  const address = `127.0.0.1:${await freePort()}`;
  await using broken = createTcpTransport({
    nodeId: address,
    clusterId: "quorate",
    listen: address,
  });
  broken.onStream("quorate.replicate/operator", async (_, stream) => {
    await stream[Symbol.asyncIterator]().next();
    stream.reset("the node has failed");
  });
  await broken.start();
  const node = await createLab().start();
  await node.actions.plan("later", 1e6);
  const nodes = ["--nodes", `${address},${node.address}`];
  expect(await run(...nodes, "timers", "cancel", "later", "--yes")).toMatchObject({ code: 4 });
  expect(await run(...nodes, "timers", "list")).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("later"),
  });
});

describe("with TLS", () => {
  const COMMANDS = [
    "status",
    "get",
    "timers list",
    "timers rerun x",
    "leader transfer",
    "members promote a:1",
    "members remove a:1 --yes",
    "restore --empty --yes",
  ];

  /** Sends a request over a transport of its own, and returns the response or the error as text. */
  async function requestAs(nodeId, tls, node, protocol, request) {
    await using transport = createTcpTransport({
      nodeId,
      clusterId: "quorate",
      tls,
      peers: { [node.address]: node.address },
    });
    await transport.start();
    const reply = transport.request(node.address, protocol, Buffer.from(JSON.stringify(request)));
    return await reply.then(
      (bytes) => Buffer.from(bytes).toString(),
      (error) => error.message,
    );
  }

  test.each(["OU=quorate-client", "no role"])(
    "a client's certificate with %s can call actions, and nothing else",
    async (kind) => {
      const { startThree, start, flagsOf, scratch } = createLab();
      const authority = await createAuthority();
      const nodes = await startThree({ tls: await authority.issueFor("member", "127.0.0.1") });
      const leader = nodes.find((node) => node.status().isLeader);
      const host = "127.0.0.1"; // That of the members too.
      const tls = await (kind === "no role"
        ? authority.issue(host)
        : authority.issueFor("client", host));
      await using client = await raft.connect({ nodes: leader.address, tls });
      await client.actions.put("lobby", 1);

      for (const line of [...COMMANDS, `backup ${join(scratch, "copy")}`]) {
        const result = await on(leader, ...flagsOf(tls), ...line.split(" "));
        expect([line, result]).toMatchObject([
          line,
          { code: 5, stdout: "", stderr: expect.stringContaining("OU=quorate-operator") },
        ]);
      }
      const removal = {
        action: "remove",
        address: nodes[0].address,
        force: true,
        timeoutMs: 1_000,
      };
      for (const nodeId of [createClientId(), `${host}:1`]) {
        expect(await requestAs(nodeId, tls, leader, "member/change", removal)).toContain(
          "OU=quorate-",
        );
        expect(await requestAs(nodeId, tls, leader, "quorate.replicate/version", {})).toContain(
          "OU=quorate-member",
        );
      }
      const port = await freePort();
      const joining = start({
        listen: `127.0.0.1:${port}`,
        advertise: `${host}:${port}`,
        join: leader.address,
        tls,
      });
      await expect(joining).rejects.toThrow("OU=quorate-member");
      expect(leader.status()).toMatchObject({
        voters: nodes.map((node) => node.address).toSorted(),
        learners: [],
      });
    },
  );

  test("an operator's certificate runs the command, and cannot start a member", async () => {
    const { start, flagsOf } = createLab();
    const authority = await createAuthority();
    const node = await start({ tls: await authority.issueFor("member", "127.0.0.1") });
    const tls = await authority.issueFor("operator", "127.0.0.1");
    expect(await on(node, ...flagsOf(tls), "get", "isOpen")).toMatchObject({
      code: 0,
      stdout: "false\n",
    });
    await expect(start({ join: node.address, tls })).rejects.toThrow("OU=quorate-member");
    const foreign = {
      ...(await (await createAuthority()).issueFor("operator", "eve")),
      ca: tls.ca,
    };
    expect(await on(node, ...flagsOf(foreign), "status")).toMatchObject({
      code: 3,
      stderr: expect.stringContaining("not trusted"),
    });
    expect(await on(node, "status")).toMatchObject({ code: 3, stdout: "" });
  });

  test("a member at another host restarts with a certificate that states no role, and is removed", async () => {
    const { start, scratch } = createLab();
    const authority = await createAuthority();
    const first = await start({ tls: await authority.issue("127.0.0.1") });
    const port = await freePort();
    const place = {
      directory: join(scratch, "other"),
      listen: `127.0.0.1:${port}`,
      advertise: `localhost:${port}`,
    };
    await (
      await start({
        ...place,
        join: first.address,
        tls: await authority.issueFor("member", "localhost"),
      })
    ).stop();
    const other = await start({ ...place, tls: await authority.issue("localhost") });
    await other.actions.put("lobby", 1);
    await other.transferLeadership(other.address);
    await first.actions.put("kitchen", 1);
    await first.remove(other.address);
    await expect.poll(() => other.health().isAlive, EVENTUALLY).toBe(false);
  });

  test("members whose certificates state no role keep working, also beside a new member", async () => {
    const { startThree, start, flagsOf } = createLab();
    const authority = await createAuthority();
    const tls = await authority.issue("127.0.0.1");
    const [a] = await startThree({ tls });
    await start({ join: a.address, tls });
    const port = await freePort();
    const place = { listen: `127.0.0.1:${port}`, advertise: `localhost:${port}` };
    const added = await start({
      ...place,
      join: a.address,
      tls: await authority.issueFor("member", "localhost"),
    });
    await added.actions.put("lobby", 1);
    await expect
      .poll(() => on(a, ...flagsOf(tls), "status"), EVENTUALLY)
      .toMatchObject({ code: 0 });
    expect(a.status().voters).toHaveLength(5);
  });
});

test.skipIf(missing !== "")(
  `a cluster backs up to a bucket, and a new one restores from it${missing}`,
  async () => {
    const server = await startSeaweedfs();
    onTestFinished(() => server.stop());
    const bucket = await createBucket(server, "shop");
    for (const [name, value] of Object.entries(s3Variables(server.port))) vi.stubEnv(name, value);
    onTestFinished(() => void vi.unstubAllEnvs());
    const { start } = createLab();
    const backups = { to: "s3://shop/orders", intervalMs: 100, keep: 2 };
    const source = await start({ backups });
    // The last backups need a multipart upload.
    for (const count of [1, 2, 3, 4]) {
      await source.actions.put(`room-${count}`, "x".repeat(3_000_000));
      await expect.poll(() => source.metrics().backups, EVENTUALLY).toBe(count);
    }
    const keys = async () =>
      (await bucket.send("listObjectsV2", { Prefix: "orders/0" })).Contents.map(({ Key }) =>
        Key.slice(0, 15),
      );
    await expect.poll(keys, EVENTUALLY).toEqual(["orders/00000003", "orders/00000004"]);
    await source.stop();
    const restored = await start({ backups });
    expect(await restored.read(({ rooms }) => rooms.size)).toBe(4);
    await expect.poll(() => restored.metrics().backups, EVENTUALLY).toBe(1);

    const copy = await start({ backups });
    await copy.actions.put("test", 1);
    await expect.poll(() => restored.explain().join(), EVENTUALLY).toContain("two clusters");
    await restored.actions.put("real", 1);
    await expect.poll(() => copy.explain().join(), EVENTUALLY).toContain("is a copy of");
    await expect.poll(() => restored.metrics().backups, EVENTUALLY).toBe(2);
    await restored.stop();
    const last = await start({ backups });
    expect(await last.read(({ rooms }) => [...rooms.keys()].slice(4))).toEqual(["real"]);

    const hourly = { to: "s3://shop/hourly" };
    const continuous = await start({ backups: hourly });
    await continuous.actions.put("first", 1);
    await expect.poll(() => continuous.metrics().backups, EVENTUALLY).toBe(1);
    await continuous.actions.put("second", 2);
    await expect.poll(() => continuous.metrics().backupLagMs, EVENTUALLY).toBe(0);
    const calls = async () =>
      JSON.parse((await run("history", "--backup", hourly.to, "--json")).stdout).changes;
    await expect
      .poll(calls, EVENTUALLY)
      .toContainEqual(expect.objectContaining({ args: ["second", 2] }));
    await continuous.stop();
    const resumed = await start({ backups: hourly });
    const kinds = [];
    for await (const { kind } of resumed.changes()) if (kinds.push(kind) === 4) break;
    expect(kinds).toEqual(["created", "action", "action", "restored"]);

    const lost = await start({ backups: { to: "s3://missing/orders" } });
    await expect.poll(() => lost.explain().join(), EVENTUALLY).toContain("cannot restore from");
  },
);
