import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { startKeeper } from "@quorate/keeper";
import { createMemoryNetwork } from "@quorate/transport";
import zookeeper from "node-zookeeper-client";
import { describe, expect, it, onTestFinished } from "vitest";
import { releases, storedData } from "./releases.ts";

/** The same znodes were written under each, before and after the snapshot. */
const ROOTS = ["/snapshot", "/log"];
const PERSISTENT = ["container", "item-0000000003", "private"];

async function start(directory) {
  const network = createMemoryNetwork();
  const keeper = await startKeeper(
    { directory, listen: "keeper:7000", port: 0, containerIntervalMs: 100 },
    { createTransport: (address) => network.transport(address) },
  );
  onTestFinished(() => keeper.stop());
  return keeper;
}

async function connect(keeper, options = {}) {
  const client = zookeeper.createClient(keeper.clientAddress, options);
  client.connect();
  await once(client, "connected");
  onTestFinished(() => new Promise((resolve) => client.once("disconnected", resolve).close()));
  return client;
}

/** Checks the stored znodes, and that their counters, ACLs and containers still work. */
async function expectTree(client, children) {
  const call = (method, ...args) => promisify(client[method]).call(client, ...args);
  for (const root of ROOTS) {
    expect((await call("getChildren", root)).toSorted()).toEqual(children.toSorted());
    expect([...(await call("getData", root))]).toEqual([0, 127, 128, 255]);
    expect(await call("exists", root)).toMatchObject({ version: 1 });
    await expect(call("getData", `${root}/private`)).rejects.toMatchObject({ name: "NO_AUTH" });
    expect(await call("create", `${root}/item-`, zookeeper.CreateMode.PERSISTENT_SEQUENTIAL)).toBe(
      `${root}/item-0000000005`,
    );
  }
  client.addAuthInfo("digest", Buffer.from("owner:password"));
  await Promise.all(
    ROOTS.map(async (root) => {
      expect(String(await call("getData", `${root}/private`))).toBe("secret");
      const event = new Promise((resolve) => client.exists(`${root}/container`, resolve, () => {}));
      await call("remove", `${root}/container/child`);
      expect(await event).toMatchObject({ name: "NODE_DELETED" });
    }),
  );
}

describe.each(releases("keeper"))("a keeper of $release", (recording) => {
  it("opens with its snapshot, its log and its session", async () => {
    const stored = await storedData(recording);
    const { id, password } = JSON.parse(readFileSync(join(stored, "session.json"), "utf8"));
    const client = await connect(await start(join(stored, "node")), {
      sessionId: Buffer.from(id, "hex"),
      sessionPassword: Buffer.from(password, "hex"),
    });
    expect(client.getSessionId().toString("hex")).toBe(id);
    for (const root of ROOTS) {
      const { ephemeralOwner } = await promisify(client.exists.bind(client))(`${root}/ephemeral`);
      expect(ephemeralOwner.toString("hex")).toBe(id);
    }
    await expectTree(client, [...PERSISTENT, "ephemeral"]);
  });

  it("wrote a backup file that can be restored", async () => {
    const stored = await storedData(recording);
    const keeper = await start(join(stored, "empty"));
    await keeper.restore(join(stored, "keeper.backup"));
    await expectTree(await connect(keeper), PERSISTENT);
  });

  it("opens with a restore in its log", async () => {
    const keeper = await start(join(await storedData(recording), "restored"));
    await expectTree(await connect(keeper), PERSISTENT);
  });
});
