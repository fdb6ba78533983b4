import { readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import {
  createLeaderlessClient,
  type LeaderlessClient,
  LeaderlessSets,
  startLeaderlessNode,
} from "@quorate/leaderless-store";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, vi } from "vitest";
import { releases, storedData } from "./releases.ts";

const NODES = ["n1", "n2", "n3"];
const UNCHANGED = {
  ...Object.fromEntries(Array.from({ length: 120 }, (_, at) => [`key/${at}`, [`Käse ${at}`]])),
  "siblings/snapshot": ["soup", "tea"],
  "deleted/snapshot": [],
};
/** The contents of n3, which was down during the last writes. */
const STALE = { ...UNCHANGED, replaced: ["old"], "deleted/log": ["old"], "siblings/log": [] };
const LATEST = {
  ...UNCHANGED,
  replaced: ["new"],
  "deleted/log": [],
  "siblings/log": ["noodles", "rice"],
};

describe.each(releases("leaderless"))("a leaderless store written by $release", (recording) => {
  it.each([
    { name: "n1", expected: LATEST, cart: ["tea", "cake"] },
    { name: "n2", expected: LATEST, cart: ["tea", "cake"] },
    { name: "n3", expected: STALE, cart: ["soup", "tea"] },
  ])("$name restores its values, siblings and deletions", async ({ name, expected, cart }) => {
    const directory = await storedData(recording);
    // The second start reads the snapshot that the first one wrote.
    for (let start = 0; start < 2; start++) {
      await using store = await startNodes(directory, [name]);
      const client = store.clients[name];
      expect(await contents(client)).toEqual(expected);
      expect((await client.get("binary")).values.map((each) => [...each])).toEqual([[0, 255, 128]]);
      expect([...(await new LeaderlessSets(client).get("cart")).values()]).toEqual(cart);
    }
  });

  it("brings the stale node up to date and does not resurrect a deleted key", async () => {
    await using store = await startNodes(await storedData(recording), NODES);
    await vi.waitFor(async () => expect(await contents(store.clients.n3)).toEqual(LATEST), {
      timeout: 60_000,
    });
    expect(await contents(store.clients.n1)).toEqual(LATEST);
    expect(await contents(store.clients.n2)).toEqual(LATEST);
  });

  it("replaces exactly the siblings that a context from that release covers", async () => {
    const directory = await storedData(recording);
    const context = await readFile(join(directory, "context.txt"), "utf8");
    {
      await using store = await startNodes(directory, ["n1"]);
      const outcome = await store.clients.n1.put("siblings/log", "bread", { context });
      expect(outcome.kind).toBe("written");
    }
    await using restarted = await startNodes(directory, ["n1"]);
    expect(await contents(restarted.clients.n1)).toEqual({
      ...LATEST,
      "siblings/log": ["bread", "noodles"],
    });
  });
});

describe.each(releases("compacted-leaderless"))("a log compacted by $release", (recording) => {
  const expected = {
    "siblings/before": ["Käse", "soup"],
    "siblings/after": ["Käse", "soup"],
    "deleted/before": [],
    "deleted/after": [],
    filler: [],
  };

  it("has its siblings, deletions and set, sends them to a new node, and accepts more", async () => {
    await using store = await startNodes(await storedData(recording), ["n1", "n3"]);
    const { n1, n3 } = store.clients;
    expect(await contents(n1, expected)).toEqual(expected);
    await vi.waitFor(async () => expect(await contents(n3, expected)).toEqual(expected), {
      timeout: 60_000,
    });
    const sets = new LeaderlessSets(n1);
    await sets.update("cart", () => ({ add: ["new"] }));
    const cart = new Set((await sets.get("cart")).values());
    expect(cart).toEqual(new Set(["kept before", "kept after", "new"]));
  });
});

describe.each(releases("leaderless-ids"))("the cluster IDs of $release", (recording) => {
  it("keep a node of another store from spreading its data", async () => {
    const directory = await storedData(recording);
    await rm(join(directory, "n3"), { recursive: true });
    await rename(join(directory, "other"), join(directory, "n3"));
    const { promise: failure, resolve: onFailure } = Promise.withResolvers();
    await using store = await startNodes(directory, NODES, { onFailure });
    expect(await failure).toMatchObject({ code: "wrong-directory" });
    for (const client of [store.clients.n1, store.clients.n2]) {
      expect(await contents(client, { cart: [] })).toEqual({ cart: ["soup"] });
    }
  });
});

/** Starts the named nodes, each with a client that uses only that node. */
async function startNodes(directory: string, names: readonly string[], extra = {}) {
  const network = createMemoryNetwork();
  const running = [];
  const clients: Record<string, LeaderlessClient> = {};
  for (const name of names) {
    const transport = network.transport(name);
    await transport.start();
    const options = { directory: join(directory, name), nodes: NODES, syncEveryMs: 50, ...extra };
    running.push({ transport, node: await startLeaderlessNode(options, { transport }) });
    clients[name] = createLeaderlessClient({ nodes: [name], copies: 1 }, { transport });
  }
  return {
    clients,
    async [Symbol.asyncDispose]() {
      for (const { node, transport } of running) {
        await node.stop();
        await transport.stop();
      }
    },
  };
}

async function contents(
  client: LeaderlessClient,
  keys: object = LATEST,
): Promise<Record<string, string[]>> {
  const entries = Object.keys(keys).map(async (key) => {
    const { values } = await client.get(key);
    return [key, values.map((value) => Buffer.from(value).toString()).sort()];
  });
  return Object.fromEntries(await Promise.all(entries));
}
