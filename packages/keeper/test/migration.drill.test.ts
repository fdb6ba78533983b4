// Moves the data of Debian's ZooKeeper, which writes its snapshots here while writes continue.
import { pick, seededRandom, systemFileSystem } from "@quorate/runtime";
import { missingZooKeeper, startZooKeeper } from "@quorate/servers";
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { type Acl, OPEN_ACL } from "../src/core/acl.ts";
import type { Keeper } from "../src/index.ts";
import { OPCODE, STATUS } from "../src/protocol/codes.ts";
import { digestOf } from "../src/server/connection.ts";
import {
  authenticate,
  create,
  encodeRequest,
  FLAG,
  multi,
  RawClient,
  type Request,
  request,
} from "./raw-client.ts";
import { startTestKeeper } from "./test-keeper.ts";

const CREDENTIALS = "ada:secret";
const PARENTS = Array.from({ length: 20 }, (_, at) => `/p${at}`);
const PATHS = PARENTS.flatMap((parent) =>
  Array.from({ length: 30 }, (_, at) => `${parent}/é${at}`),
);
const WRITES = 12_000;
const TTL = { opcode: 21, flag: 5, ms: 86_400_000n } as const;

const root = mkdtempSync(join(tmpdir(), "keeper migration "));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const newDirectory = (): string => mkdtempSync(join(root, "data-"));

async function connect(port: number): Promise<RawClient> {
  const client = await RawClient.open(port);
  await client.call(authenticate(CREDENTIALS));
  return client;
}

/** Runs ZooKeeper on `dataDir`, and kills it after `use`. */
async function withZooKeeper<T>(
  dataDir: string,
  use: (client: RawClient, port: number) => Promise<T>,
  settings: readonly string[] = [],
): Promise<T> {
  const server = await startZooKeeper([
    `dataDir=${dataDir}`,
    "forceSync=no",
    "snapCount=3000",
    "preAllocSize=64",
    "extendedTypesEnabled=true",
    ...settings,
  ]);
  try {
    return await use(await connect(server.port), server.port);
  } finally {
    await server.stop();
  }
}

/** Pipelines writes of every kind, of which many fail, and closes its session. */
async function fill(client: RawClient): Promise<void> {
  const random = seededRandom("migration");
  const path = (): string => pick(random, PATHS);
  const acl = (): Acl => [
    { permissions: 31, scheme: "digest", id: digestOf(Buffer.from(CREDENTIALS)) },
    { permissions: 1, scheme: "digest", id: digestOf(Buffer.from(`${random.next()}:x`)) },
  ];
  const data = (): string | null => pick(random, [null, "", `${random.next()}`, "ü".repeat(500)]);
  const changes: (() => Request)[] = [
    () => create(path(), data()),
    () => create(path(), data(), 0, acl()),
    () => create(path(), data(), FLAG.ephemeral),
    () => create(`${path()}/child`, data()),
    () => create(`${pick(random, PARENTS)}/item-`, data(), FLAG.sequential),
    () => request(OPCODE.setData, path(), data(), -1),
    () => request(OPCODE.delete, path(), -1),
    () => request(OPCODE.delete, path(), -1),
    () => request(OPCODE.delete, `${path()}/child`, -1),
  ];
  const writes: (() => Request)[] = [
    ...changes,
    () => create(path(), data(), FLAG.container),
    () => request(OPCODE.setAcl, path(), { acl: acl() }, -1),
    () => multi([pick(random, changes)(), request(OPCODE.check, "/", -1), pick(random, changes)()]),
  ];
  const all = [
    ...PARENTS.map((each) => create(each)),
    ...Array.from({ length: WRITES }, () => pick(random, writes)()),
    // A keeper would delete an empty container before the comparison.
    ...PATHS.map((each) => create(`${each}/child`)),
  ];
  await Promise.all(all.map((each) => client.exchange(encodeRequest(each))));
  await client.call(request(OPCODE.closeSession));
}

/** Returns each znode's data, ACL, and every field of its Stat. */
async function dump(client: RawClient, path = "/"): Promise<[string, unknown][]> {
  if (path === "/zookeeper/config") return [];
  const [{ body }, acl, times, children] = await Promise.all([
    client.call(request(OPCODE.getData, path, false)),
    client.call(request(OPCODE.getAcl, path)),
    client.exchange(encodeRequest(request(OPCODE.exists, path, false))).then((input) => {
      // The header, czxid and mzxid.
      void [input.int(), input.long(), input.int(), input.long(), input.long()];
      return [input.long(), input.long()];
    }),
    client.call(request(OPCODE.getChildren, path, false)),
  ]);
  const below = children.body.names!.map((name) =>
    dump(client, `${path === "/" ? "" : path}/${name}`),
  );
  return [[path, { ...body, acl: acl.body.acl, times }], ...(await Promise.all(below)).flat()];
}

/** Returns the names of the next sequential znodes, and the zxid. */
async function continueSequences(client: RawClient): Promise<{ paths: unknown[]; zxid: number }> {
  const responses = await Promise.all(
    PARENTS.map((path) => client.call(create(`${path}/item-`, "", FLAG.sequential))),
  );
  return { paths: responses.map(({ body }) => body.path), zxid: responses[0]!.zxid };
}

async function migrate(restore: string): Promise<{ keeper: Keeper; warnings: string[] }> {
  const warnings: string[] = [];
  const onWarning = ({ message }: Error): void => void warnings.push(message);
  process.on("warning", onWarning);
  onTestFinished(() => void process.off("warning", onWarning));
  const keeper = await startTestKeeper(
    { directory: newDirectory(), restore },
    { fileSystem: systemFileSystem },
  );
  return { keeper, warnings };
}

function copyOf(dataDir: string): string {
  const copy = newDirectory();
  cpSync(join(dataDir, "version-2"), copy, { recursive: true });
  return copy;
}

/** In the order of their zxids. */
function filesOf(directory: string, prefix: "snapshot" | "log"): string[] {
  const zxidOf = (name: string): number => Number.parseInt(name.split(".")[1]!, 16);
  return readdirSync(directory)
    .filter((name) => name.startsWith(prefix))
    .toSorted((a, b) => zxidOf(a) - zxidOf(b))
    .map((name) => join(directory, name));
}

describe.skipIf(missingZooKeeper)(
  `a restore of ZooKeeper's data${missingZooKeeper ? ` (left out: ${missingZooKeeper})` : ""}`,
  { timeout: 180_000 },
  () => {
    const dataDir = newDirectory();
    let expected: [string, unknown][];
    const expectTree = async (path: string): Promise<string[]> => {
      const { keeper, warnings } = await migrate(path);
      expect(await dump(await connect(keeper.port))).toEqual(expected);
      return warnings;
    };

    beforeAll(async () => {
      expected = await withZooKeeper(dataDir, async (client, port) => {
        await fill(client);
        return dump(await connect(port));
      });
    }, 180_000);

    it("gives the same tree from the directory, and from each snapshot with the logs", async () => {
      const snapshots = filesOf(join(dataDir, "version-2"), "snapshot");
      expect(expected.length).toBeGreaterThan(1_000);
      expect(snapshots.length).toBeGreaterThan(3);
      for (const path of [dataDir, ...snapshots]) expect(await expectTree(path)).toEqual([]);
    });

    it.each(["", "gz", "snappy"])(
      "gives the same tree, sequence numbers and higher zxids from a final snapshot alone (compression: %j)",
      async (method) => {
        const restarted = newDirectory();
        cpSync(dataDir, restarted, { recursive: true });
        // ZooKeeper 3.8.0 sometimes fails to start from a snapshot that was written during writes.
        for (const file of filesOf(join(restarted, "version-2"), "snapshot").slice(1)) rmSync(file);
        const alone = join(newDirectory(), "renamed");
        // A standalone server writes a snapshot when it starts.
        const next = await withZooKeeper(
          restarted,
          (client) => {
            const file = filesOf(join(restarted, "version-2"), "snapshot").at(-1)!;
            expect(file).toMatch(new RegExp(`${method}$`));
            cpSync(file, alone);
            return continueSequences(client);
          },
          [`snapshot.compression.method=${method}`],
        );
        const { keeper, warnings } = await migrate(alone);
        const client = await connect(keeper.port);
        expect(await dump(client)).toEqual(expected);
        expect(warnings).toEqual([expect.stringContaining("any later writes are missing")]);
        const { paths, zxid } = await continueSequences(client);
        expect(paths).toEqual(next.paths);
        expect(zxid).toBeGreaterThan(next.zxid);
      },
    );

    it("uses an earlier snapshot if the last is incomplete, and says so", async () => {
      const copy = copyOf(dataDir);
      const last = filesOf(copy, "snapshot").at(-1)!;
      writeFileSync(last, readFileSync(last).subarray(0, 10_000));
      expect(await expectTree(copy)).toEqual([expect.stringContaining("is damaged")]);
    });

    const flipByte = (file: string, at: number): void => {
      const bytes = readFileSync(file);
      bytes[at]! ^= 1;
      writeFileSync(file, bytes);
    };
    it.each<[string, (directory: string, snapshots: string[], logs: string[]) => string, RegExp]>([
      [
        "a directory without logs",
        (all, _, logs) => (logs.forEach((log) => rmSync(log)), all),
        /dataLogDir/,
      ],
      [
        "an overtaken snapshot without logs",
        (_, [first], logs) => (logs.forEach((log) => rmSync(log)), first!),
        /overtaken/,
      ],
      ["a gap in the logs", (_, [first], logs) => (rmSync(logs[1]!), first!), /are missing/],
      ["a damaged transaction", (all, _, logs) => (flipByte(logs.at(-1)!, 40), all), /checksum/],
      ["a damaged length in a log", (all, _, logs) => (flipByte(logs.at(-1)!, 27), all), /damaged/],
      [
        "a damaged snapshot",
        (_, snapshots) => (flipByte(snapshots[1]!, 12), snapshots[1]!),
        /checksum/,
      ],
    ])("rejects %s", async (_, damage, message) => {
      const copy = copyOf(dataDir);
      const path = damage(copy, filesOf(copy, "snapshot"), filesOf(copy, "log"));
      await expect(migrate(path)).rejects.toMatchObject({
        code: "corrupt",
        message: expect.stringMatching(message),
      });
    });

    it("rejects ACLs that it cannot enforce, and names what it changes or leaves out", async () => {
      const directory = newDirectory();
      const withIp = await withZooKeeper(directory, async (client) => {
        const call = async (sent: Request): Promise<void> => {
          const input = await client.exchange(encodeRequest(sent));
          expect([input.int(), input.long(), input.int()][2]).toBe(STATUS.ok);
        };
        await call(create("/locks", "", FLAG.container));
        await call(create("/locks/a", "", FLAG.ephemeral));
        await call(request(TTL.opcode, "/ttl", "", { acl: OPEN_ACL }, TTL.flag, TTL.ms));
        await call(create("/ip", "", 0, [{ permissions: 31, scheme: "ip", id: "127.0.0.1" }]));
        const copy = copyOf(directory);
        await call(request(OPCODE.setAcl, "/ip", { acl: OPEN_ACL }, -1));
        return copy;
      });
      await expect(migrate(withIp)).rejects.toThrow("the ACLs (ip) of /ip");
      const expectChanges = async (): Promise<void> => {
        const { keeper, warnings } = await migrate(directory);
        const client = await connect(keeper.port);
        // The container is still one, so it is deleted once it is empty.
        await expect
          .poll(
            async () => (await client.call(request(OPCODE.getChildren, "/", false))).body.names,
            { timeout: 30_000 },
          )
          .toEqual(["ip", "ttl", "zookeeper"]);
        expect(warnings).toEqual([
          expect.stringMatching(/left out: \/locks\/a$/),
          expect.stringMatching(/no TTLs.*\/ttl$/),
        ]);
      };
      await expectChanges();
      // The restart moves them from the log into a snapshot.
      await withZooKeeper(directory, async () => {});
      await expectChanges();
    });
  },
);
