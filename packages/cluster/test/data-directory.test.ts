import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRaftNode, WalStorage } from "@quorate/raft";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { freePorts } from "../src/supervisor/free-ports.ts";
import { type NodeOptions, startNode } from "../src/nodes/start-node.ts";
import { openClusterDirectory } from "../src/nodes/cluster-directory.ts";
import { makeCertificates } from "../src/nodes/machines/certificates.ts";

let directory: string;
beforeEach(async () => void (directory = await mkdtemp(join(tmpdir(), "quorate-directory-"))));
afterEach(() => rm(directory, { recursive: true }));

describe("a cluster's data directory", () => {
  it("is created if it is missing", async () => {
    const path = join(directory, "new", "data");
    const { clusterId } = await openClusterDirectory(path, { nodes: 1 });
    expect(await openClusterDirectory(path, { nodes: 1 })).toMatchObject({ clusterId });
  });

  it("may contain lost+found, but not a user's files", async () => {
    await mkdir(join(directory, "lost+found"));
    await writeFile(join(directory, "photos"), "");
    await expect(openClusterDirectory(directory, { nodes: 1 })).rejects.toThrow("(photos)");
    await rm(join(directory, "photos"));
    expect(await openClusterDirectory(directory, { nodes: 1 })).toMatchObject({ nodeIds: ["n1"] });
  });

  it.each([
    [{ nodes: 0 }, "nodes must be"],
    [{ nodes: Number.NaN }, "nodes must be"],
    [{ nodes: 1, settings: { version: 7 } }, "settings.version is reserved"],
  ])("is not initialized with %j", async (initial, message) => {
    await expect(openClusterDirectory(directory, initial)).rejects.toThrow(message);
    expect(await readdir(directory)).toEqual([]);
  });
});

describe("a node", () => {
  async function nodeOptions(name: string): Promise<NodeOptions> {
    const [port = 0] = await freePorts(1);
    return {
      nodeId: "n1",
      clusterId: "test",
      directory: join(directory, name),
      nodes: { n1: { host: "127.0.0.1", port } },
      voters: ["n1"],
      bootstrap: true,
      shards: ["rooms"],
      replication: "raft",
    };
  }

  it("builds its logs with createLog, in the same directories as the default", async () => {
    const names: string[] = [];
    await using custom = await startNode({
      ...(await nodeOptions("custom")),
      createLog: ({ name, machine, transport, fileSystem, options }) => {
        names.push(name);
        const storage = new WalStorage(options.raftStorage, fileSystem);
        return createRaftNode(options.raft, { transport, machine, storage });
      },
    });
    await using standard = await startNode(await nodeOptions("standard"));
    expect([...custom.damages, ...standard.damages]).toEqual([]);
    expect(names).toEqual(["rooms", "coordination"]);
    const list = (name: string) => readdir(join(directory, name));
    expect(await list("custom")).toEqual(await list("standard"));
  });

  it("releases its directory and port if it fails to start", async () => {
    const options = await nodeOptions("n1");
    await expect(startNode({ ...options, keys: join(directory, "none") })).rejects.toThrow("keys");
    await using node = await startNode(options);
    expect(node.damages).toEqual([]);
  });

  it.each([
    [{ replication: "Paxos" }, "replication must be"],
    [{ key: "/run/keys" }, 'unknown option "key"'],
  ])("rejects the option %j", async (wrong, message) => {
    const options = { ...(await nodeOptions("n1")), ...wrong } as NodeOptions;
    await expect(startNode(options)).rejects.toThrow(message);
  });
});

it("certificate directories ignore private keys in git, and preserve existing rules", async () => {
  await writeFile(join(directory, ".gitignore"), "dist");
  const options = { cluster: "test", directory: directory, machines: { db1: ["n1"] } };
  await makeCertificates(options);
  await makeCertificates(options);
  const rules = "authority.key*\nmachine.key*\n";
  expect(await readFile(join(directory, ".gitignore"), "utf8")).toBe(`dist\n${rules}`);
  expect(await readFile(join(directory, "db1", ".gitignore"), "utf8")).toBe(rules);
});
