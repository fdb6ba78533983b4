import { readFile, rename, rm } from "node:fs/promises";
import { flagsFor } from "@quorate/test-kit/operator";
import { describe, expect, it, vi } from "vitest";
import type { ChangedMembers } from "@quorate/cluster/nodes";
import type { Child } from "@quorate/test-kit/built-command";
import { commandInDirectory } from "./command-in-directory.ts";
import { putOrder, statusOf } from "./gateway-calls.ts";

const TIMEOUT_MS = 300_000;
const SMALL = ["--no-live", "--dispatchers", "0"];
const SOON = { timeout: 120_000, interval: 100 };
const CALLERS = 4;

/** Each caller puts orders sequentially, and retries those that a leader change interrupted. */
class Orders {
  readonly placed: string[] = [];
  /** All responses other than a placed order. */
  readonly failures = new Set<number>();
  readonly #url: string;
  readonly #callers: Promise<void[]>;
  #isOver = false;

  constructor(url: string) {
    this.#url = url;
    const callers = Array.from({ length: CALLERS }, (_, at) => this.#place(`caller-${at}`));
    this.#callers = Promise.all(callers);
  }

  async end(): Promise<void> {
    this.#isOver = true;
    await this.#callers;
  }

  async #place(caller: string): Promise<void> {
    for (let count = 0; !this.#isOver;) {
      const id = `${caller}-${count}`;
      const answer = await putOrder(this.#url, id);
      await answer.arrayBuffer();
      if (answer.ok) {
        this.placed.push(id);
        count++;
      } else this.failures.add(answer.status);
    }
  }
}

async function missing(url: string, orders: readonly string[]): Promise<string[]> {
  const lost: string[] = [];
  for (const id of orders) {
    const answer = await fetch(`${url}/orders/${id}`);
    await answer.arrayBuffer();
    if (!answer.ok) lost.push(`${id}: ${answer.status}`);
  }
  return lost;
}

describe.each(["raft", "paxos"])("the nodes of a cluster on %s", (consensus) => {
  const quorate = commandInDirectory("--no-workload", "--services", "1", "--consensus", consensus);

  async function nodes(url: string, ...args: readonly string[]): Promise<Child> {
    return quorate.run("nodes", ...args, ...flagsFor(url));
  }

  async function changed(url: string, ...args: readonly string[]): Promise<ChangedMembers> {
    const { stdout, stderr } = await nodes(url, ...args, "--json");
    expect(stderr).toBe("");
    return JSON.parse(stdout) as ChangedMembers;
  }

  const idsOf = async (url: string): Promise<readonly string[]> =>
    (await statusOf(url)).nodes.filter(({ state }) => state === "up").map(({ id }) => id);

  it(
    "are added, replaced and removed under load without losing an acknowledged order",
    async () => {
      const first = quorate.up();
      const url = await first.url();
      const orders = new Orders(url);
      const added = await nodes(url, "add");
      expect([added.process.exitCode, added.stderr]).toEqual([0, ""]);
      expect(added.stdout).toContain("n1, n2, n3, n4 vote in shard-1\n");
      expect(added.stdout).toContain("has 4 nodes, n1, n2, n3, n4, and tolerates the loss of 1.");

      // The node is dead, and its disk is lost.
      await rename(quorate.path("n2"), quorate.path("n2-gone"));
      process.kill((await statusOf(url)).nodes[1]!.pid!, "SIGKILL");
      await rm(quorate.path("n2-gone"), { recursive: true });
      expect(await changed(url, "replace", "n2")).toMatchObject({ joins: "n5", leaves: "n2" });
      const leader = (await statusOf(url)).shards[0]!.leader!;
      expect(await changed(url, "remove", leader)).toMatchObject({
        leftBehind: quorate.path(leader),
        tolerates: 1,
      });
      // In the end, none of the nodes that the other processes knew at startup is left.
      for (const id of ["n1", "n3"].filter((founder) => founder !== leader)) {
        await changed(url, "replace", id);
      }
      await orders.end();
      // A leader change can cause 503 and 504. Every such order was eventually placed.
      expect([503, 504]).toEqual(expect.arrayContaining([...orders.failures]));
      expect((await putOrder(url, "to-deliver", true)).status).toBe(201);
      await vi.waitFor(async () => {
        expect((await fetch(`${url}/orders/to-deliver/delivery`)).status).toBe(200);
        expect((await statusOf(url)).live).toMatchObject({ state: "up", ordersBehind: 0 });
      }, SOON);

      const members = await idsOf(url);
      expect(members).toHaveLength(3);
      expect(members).not.toContain(leader);
      for (const founder of ["n1", "n2", "n3"]) expect(members).not.toContain(founder);
      const config = await quorate.run("config", "get", ...flagsFor(url), "--json");
      expect(JSON.parse(config.stdout)).toMatchObject({ shards: { "shard-1": members } });
      expect(await first.interrupt()).toBe(0);
      const urlNow = await quorate.up("--nodes", "3", ...SMALL).url();
      expect(await idsOf(urlNow)).toEqual(members);
      expect(await missing(urlNow, orders.placed)).toEqual([]);
      // Another node joins, although none of the initial voters is left.
      expect(await changed(urlNow, "add")).toMatchObject({ tolerates: 1 });
    },
    TIMEOUT_MS,
  );

  it(
    "finish an interrupted membership change after the cluster was killed",
    async () => {
      const first = quorate.up(...SMALL);
      const added = nodes(await first.url(), "add");
      const noted = async (): Promise<string> => readFile(quorate.path("cluster.json"), "utf8");
      await vi.waitFor(async () => expect(await noted()).toContain('"joins": "n4"'), SOON);
      first.process.kill("SIGKILL");
      expect((await added).process.exitCode).toBe(2);
      await first.ended();

      const second = quorate.up(...SMALL);
      const url = await second.url();
      await vi.waitFor(async () => expect((await statusOf(url)).change).toBeUndefined(), SOON);
      expect(await idsOf(url)).toEqual(["n1", "n2", "n3", "n4"]);
      // Any node may now fail, including an original one.
      expect(await changed(url, "remove", "n1")).toMatchObject({ nodeIds: ["n2", "n3", "n4"] });
      expect(await changed(url, "add")).toMatchObject({ joins: "n5" });
      expect(await second.interrupt()).toBe(0);
    },
    TIMEOUT_MS,
  );
});
