import { generateKeyPairSync } from "node:crypto";
import { copyFile, mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createMemoryNetwork } from "@quorate/transport";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { openNodeFiles, rotateKeys } from "../src/nodes/node-keys.ts";

const [OLD, NEW, OWN] = [1, 2, 3].map(() =>
  generateKeyPairSync("rsa", { modulusLength: 2_048 }).privateKey.export({
    type: "pkcs8",
    format: "pem",
  }),
);

describe("node keys", () => {
  let directory: string;
  let network: ReturnType<typeof createMemoryNetwork>;
  const nodes = ["n1", "n2"].map((id) => ({ id, isUp: true }));

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "quorate-keys-"));
    network = createMemoryNetwork();
    for (const { id } of nodes) {
      await mkdir(join(directory, id, "log"), { recursive: true });
      await writeFile(join(directory, id, "log", "1.wal"), "the soup");
      await writeFile(join(directory, id, "node.json"), "{}");
      await mkdir(keysOf(id));
      await writeFile(join(keysOf(id), "a-old.pem"), OLD!);
    }
  });

  afterEach(() => rm(directory, { recursive: true }));

  const keysOf = (id: string): string => join(directory, `${id}-keys`);

  async function start(id: string, keys: string | undefined = keysOf(id)) {
    const transport = network.transport(id);
    await transport.start();
    return openNodeFiles(join(directory, id), keys, transport);
  }

  async function rotate(targets = nodes) {
    const gateway = network.transport("gateway");
    await gateway.start();
    try {
      return await rotateKeys(targets, gateway);
    } finally {
      await gateway.stop();
    }
  }

  it("existing data is encrypted at startup, except the file that identifies the node", async () => {
    await start("n1");
    expect((await readFile(join(directory, "n1", "log", "1.wal"))).includes("soup")).toBe(false);
    expect(await readFile(join(directory, "n1", "node.json"), "utf8")).toBe("{}");
  });

  it("a key is unneeded only when no node uses it", async () => {
    for (const { id } of nodes) await start(id);
    await writeFile(join(keysOf("n1"), "b-new.pem"), NEW!);
    // The other machine does not have it yet.
    expect(await rotate()).toEqual({
      nodes: [
        { id: "n1", current: "b-new", files: 1 },
        { id: "n2", current: "a-old", files: 0 },
      ],
      missing: [],
      unneeded: [],
    });
    await copyFile(join(keysOf("n1"), "b-new.pem"), join(keysOf("n2"), "b-new.pem"));
    expect(await rotate()).toMatchObject({ missing: [], unneeded: ["a-old"] });
    for (const { id } of nodes) await rm(join(keysOf(id), "a-old.pem"));
    expect(await rotate()).toMatchObject({ missing: [], unneeded: [] });
  });

  it("each machine may have different keys", async () => {
    for (const { id } of nodes) await start(id);
    await writeFile(join(keysOf("n1"), "b-new.pem"), NEW!);
    await writeFile(join(keysOf("n2"), "c-own.pem"), OWN!);
    expect(await rotate()).toMatchObject({ missing: [], unneeded: ["a-old"] });
  });

  it("no key is unneeded while a node is down, has no keys, or cannot read one", async () => {
    await start("n1");
    await writeFile(join(keysOf("n1"), "b-new.pem"), NEW!);
    const down = await rotate([nodes[0]!, { id: "n2", isUp: false }]);
    expect(down).toMatchObject({
      missing: [{ id: "n2", reason: "the node is down" }],
      unneeded: [],
    });
    await writeFile(join(keysOf("n1"), "c-half.pem"), "-----BEGIN");
    const half = expect.stringContaining("c-half.pem is not a private RSA key") as string;
    expect(await rotate([nodes[0]!])).toMatchObject({ missing: [{ id: "n1", reason: half }] });
    const transport = network.transport("n2");
    await transport.start();
    await openNodeFiles(join(directory, "n2"), undefined, transport);
    const without = [{ id: "n2", reason: "the node was started without keys" }];
    expect(await rotate([nodes[1]!])).toMatchObject({ missing: without });
  });

  it("no key is unneeded if a node's response is malformed", async () => {
    await start("n1");
    await writeFile(join(keysOf("n1"), "b-new.pem"), NEW!);
    const transport = network.transport("n2");
    await transport.start();
    transport.onRequest("quorate/cluster/keys", async () => Buffer.from("{}"));
    expect(await rotate()).toMatchObject({ missing: [{ id: "n2" }], unneeded: [] });
  });

  it("a node with encrypted data and no keys does not start", async () => {
    await start("n1");
    const transport = network.transport("later");
    await expect(openNodeFiles(join(directory, "n1"), undefined, transport)).rejects.toMatchObject({
      name: "ClusterError",
      code: "invalid-option",
      message: expect.stringMatching(/1\.wal is encrypted, and the node was started without keys/),
    });
  });
});
