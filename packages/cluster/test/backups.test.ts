import { createKey } from "@quorate/encryption";
import { type KvClient, put, utf8, withPrefix } from "@quorate/kv";
import { type LocalKv, startLocalKv } from "@quorate/kv/local";
import { Command } from "commander";
import type { FastifyInstance } from "fastify";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { backupRoutes } from "../src/administration/backup-routes.ts";
import { addClusterCommands, runProgram } from "../src/commands/index.ts";
import { createProblemServer } from "../src/http/index.ts";

const FORMAT = {
  kinds: { nodes: "peers", gateways: "public" },
  required: ["nodes", "gateways"],
} as const;
const NAMES = ["stock", "prices"];

/** Two stores behind a gateway. */
class Cluster implements AsyncDisposable {
  readonly stores: Map<string, KvClient> = new Map<string, KvClient>();
  readonly #locals: LocalKv[] = [];
  readonly #gateway: FastifyInstance = createProblemServer();
  port = "";

  static async start(): Promise<Cluster> {
    const cluster = new Cluster();
    for (const name of NAMES) {
      const local = await startLocalKv({ keepRevisions: 100 });
      cluster.#locals.push(local);
      cluster.stores.set(name, await local.client());
    }
    cluster.#gateway.get("/status", () => ({ shards: NAMES.map((name) => ({ name })) }));
    backupRoutes(cluster.#gateway, cluster.stores);
    cluster.port = new URL(await cluster.#gateway.listen({ host: "127.0.0.1", port: 0 })).port;
    return cluster;
  }

  /** What all stores have. */
  async all(): Promise<readonly string[]> {
    const found: string[] = [];
    for (const [name, store] of this.stores) {
      const { kvs } = await store.range(withPrefix(""));
      found.push(...kvs.map(({ key, value }) => `${name}: ${utf8(key)} = ${utf8(value)}`));
    }
    return found;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#gateway.close();
    for (const local of this.#locals) await local[Symbol.asyncDispose]();
  }
}

describe("`backup`", () => {
  let folder: string;
  let printed: string;
  let complained: string;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), "backups-"));
    vi.spyOn(process.stdout, "write").mockImplementation(
      (text) => (printed += String(text)) !== "",
    );
    vi.spyOn(process.stderr, "write").mockImplementation(
      (text) => (complained += String(text)) !== "",
    );
  });

  afterEach(async () => {
    vi.restoreAllMocks();
    process.exitCode = undefined;
    await rm(folder, { recursive: true });
  });

  const run = async (...args: readonly string[]): Promise<string> => {
    [printed, complained] = ["", ""];
    const program = new Command("shop");
    addClusterCommands(program, { format: FORMAT });
    await runProgram(program, ["node", "shop", "backup", ...args]);
    return printed + complained;
  };

  it("restores what a cluster had, the newest or of a moment, and writes go on", async () => {
    await using cluster = await Cluster.start();
    const { stores, port } = cluster;
    const [stock, prices] = [stores.get("stock")!, stores.get("prices")!];
    await stock.put("tea", "7");
    await stock.put("soup", "40 € \u0000\u00ff");
    expect(await run("create", folder, "--port", port)).toMatch(
      /^stock: everything to revision 3, 0\.\d kB\nprices: everything to revision 1, /,
    );
    const early = { all: await cluster.all(), at: new Date().toISOString() };
    await vi.waitFor(() => expect(new Date().toISOString()).not.toBe(early.at));
    await prices.transaction({
      compares: [],
      success: [put("soup", "4.50"), put("tea", "2")],
      failure: [],
    });
    await stock.delete("soup");
    expect(await run("create", folder, "--port", port)).toMatch(
      /^stock: from revision 4 to revision 4, .*\nprices: from revision 2 to revision 2, /,
    );
    expect(await run("create", folder, "--port", port)).toBe(
      "stock: nothing new\nprices: nothing new\n",
    );
    expect(await run("verify", folder)).toBe("All backups can be restored.\n");

    for (const [all, ...moment] of [
      [await cluster.all()],
      [early.all, "--at", early.at],
    ] as const) {
      await using copy = await Cluster.start();
      const restore = ["restore", folder, "--port", copy.port, ...moment];
      expect(await run(...restore)).toBe("stock: restored\nprices: restored\n");
      expect(await copy.all()).toEqual(all);
      expect(await run(...restore)).toBe(
        "shop: stock: the backup was not restored (not-empty): the store has been written to\n",
      );
      expect(process.exitCode).toBe(2);
    }
  });

  it("backs everything up again, and says so, when the store has forgotten what came between", async () => {
    await using cluster = await Cluster.start();
    await run("create", folder, "--port", cluster.port);
    const stock = cluster.stores.get("stock")!;
    for (let at = 0; at < 250; at++) await stock.put("soup", `${at}`);
    expect(await run("create", folder, "--port", cluster.port)).toMatch(
      /^stock: everything to revision 251, .*: the store has forgotten what came after the last backup\n/,
    );
  });

  it("encrypts backups by a folder's keys, and restores them by these alone", async () => {
    await using cluster = await Cluster.start();
    const { stores, port } = cluster;
    const keys = join(folder, "keys");
    const place = join(folder, "backups");
    await createKey(keys);
    await stores.get("stock")!.put("tea", "a secret");
    await run("create", place, "--port", port);
    await stores.get("stock")!.put("soup", "another secret");
    await run("create", place, "--port", port, "--keys", keys);
    const kept = readdirSync(place).map((name) => readFileSync(join(place, name), "latin1"));
    expect(kept.filter((part) => part.includes("another secret"))).toEqual([]);
    expect(await run("verify", place, "--keys", keys)).toBe("All backups can be restored.\n");

    await using copy = await Cluster.start();
    const restore = ["restore", place, "--port", copy.port];
    expect(await run(...restore)).toMatch(
      /^shop: stock.* cannot be decrypted: name the folder of its key, --keys\n$/,
    );
    expect(await run(...restore, "--keys", folder)).toBe(`shop: ${folder} has no key in it\n`);
    expect(await run(...restore, "--keys", keys)).toBe("stock: restored\nprices: restored\n");
    expect(await copy.all()).toEqual(await cluster.all());
  });

  it("says what is wrong in one line, and ends with code 2", async () => {
    await using cluster = await Cluster.start();
    const { port } = cluster;
    expect(await run("restore", folder, "--port", port)).toBe(
      `shop: ${folder} has backups of nothing, the cluster has prices, stock\n`,
    );
    await run("create", folder, "--port", port);
    const [first = ""] = readdirSync(folder);
    writeFileSync(join(folder, first), "something else");
    expect(await run("verify", folder)).toMatch(
      new RegExp(`^${first}: .*corrupt.*\nshop: 1 faults in the backups of ${folder}\n$`),
    );
    expect(process.exitCode).toBe(2);
    const early = ["restore", folder, "--port", port, "--at", "2001-01-01"];
    expect(await run(...early)).toMatch(/^shop: no backup matches the time /);
    expect(await run("create", "s3://shop/backups", "--port", port)).toMatch(
      /^shop: AWS_ACCESS_KEY_ID is not set/,
    );
    expect(await run("create", folder, "--port", port, "--full", "--follow")).toMatch(
      /^shop: only one of/,
    );
    expect(await run("list", folder, "--json")).toMatch(/^{"parts":\[{"store":"prices",/);
    expect(await run("prune", folder, "--days", "0")).toBe(
      "prices: 0 backups removed, 0.0 kB\nstock: 0 backups removed, 0.0 kB\n",
    );
  });
});
