import { join } from "node:path";
import { Restore } from "@quorate/cluster/nodes/internal";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { releases, storedData } from "./releases.ts";
import { startSingleNode } from "./single-node.ts";

type Node = Awaited<ReturnType<typeof startSingleNode>>;

const FIRST_POINT_MS = Date.parse("2025-06-01T00:00:00Z");
const LOG = "an order\n".repeat(20_000);
const FIRST = {
  dishes: ["soup", "soup", "soup"],
  settings: { special: "soup" },
  orders: ["soup"],
  files: { "/draft": "draft", "/log": LOG, "/menus/0": "soup" },
};
const SECOND = {
  dishes: ["Käse", "Käse", "Käse"],
  settings: { special: "Käse" },
  orders: ["soup", "Käse", "later", "tea"],
  files: { "/log": `${LOG}closed`, "/menus/0": "soup", "/menus/1": "Käse" },
};

describe.each(releases("restore-points"))("restore points written by $release", (recording) => {
  it.each([
    { parts: "full", atMs: FIRST_POINT_MS, expected: FIRST },
    { parts: "incremental", atMs: undefined, expected: SECOND },
  ])("restore every section from $parts parts", async ({ atMs, expected }) => {
    const directory = await storedData(recording);
    const restore = await Restore.open(join(directory, "backups"), { atMs });
    await using node = await startSingleNode(join(directory, "new"), { bootstrap: true });
    const print = vi.spyOn(process.stdout, "write").mockReturnValue(true);
    onTestFinished(() => print.mockRestore());
    await restore.into(node.cluster.backup);
    expect(await contents(node)).toEqual(expected);
  });

  it("a node that was restored replays its logs, and accepts more", async () => {
    const directory = join(await storedData(recording), "restored");
    await using node = await startSingleNode(directory, { bootstrap: false });
    expect(await contents(node)).toEqual(SECOND);
    expect(await node.queue.lag("cooks")).toMatchObject([{ offset: 4, jobs: 1 }]);
    expect(await node.queue.topic("orders").publish({ value: "rice" })).toMatchObject({
      offset: 4,
    });
    const { coordination } = node.cluster;
    await coordination.put("lock", "");
    expect((await coordination.get("lock")).createRevision).toBeGreaterThan(5_000);
  });
});

async function contents({ cluster, stock, queue, carts }: Node) {
  const orders = [];
  for await (const { value } of queue.topic("orders").read()) orders.push(value);
  const files = {};
  for (const path of ["/draft", "/log", "/menus/0", "/menus/1"]) {
    if (!(await cluster.files.status(path))) continue;
    // `startNode` does not wait for the storage node, which is unavailable until it has started.
    const bytes = await vi.waitFor(() => cluster.files.readFile(path), { timeout: 30_000 });
    files[path] = String(bytes);
  }
  const dishes = [
    await stock.getString("dish"),
    await cluster.coordination.getString("decision"),
    ...(await carts.get("cart")).values.map((value) => Buffer.from(value).toString()),
  ];
  return { dishes, settings: await cluster.config.get(), orders, files };
}
