import { hasProgram, PEERS, startZooKeeper } from "@quorate/servers";
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { describe, expect, it, onTestFinished } from "vitest";
import { compare, OUTCOMES } from "./comparison.ts";
import { startTestKeeper } from "./test-keeper.ts";

const JARS = join(PEERS, "zookeeper-clients-3.10.0");
const CLASSPATH = join(JARS, "*");
const isMissing = !hasProgram("javac") || !existsSync(join(JARS, "fetched"));
const note = isMissing ? " (left out: it needs a JDK and packages/keeper/test/peers/fetch)" : "";

async function java(
  parameters: readonly string[],
  input = "",
): Promise<{ stdout: string; stderr: string }> {
  const running = promisify(execFile)("java", [
    "-Xmx256m",
    "-XX:TieredStopAtLevel=1",
    "-cp",
    CLASSPATH,
    ...parameters,
  ]);
  onTestFinished(() => void running.child.kill());
  running.child.stdin!.end(input);
  return running;
}

describe.skipIf(isMissing)(`ZooKeeper 3.10${note}`, () => {
  it("serves the Java client, and Curator's recipes and caches", async () => {
    const errors: Error[] = [];
    const keeper = await startTestKeeper({ onClientError: (error) => errors.push(error) });
    const program = fileURLToPath(new URL("peers/Clients.java", import.meta.url));
    const { stdout } = await java([program, keeper.clientAddress]);
    expect(stdout.trim().split(/\r?\n/)).toEqual([
      "null data: null, 0",
      "multi: /j/e-0000000000, [/j/e-0000000000], 2",
      "failed multi: BADVERSION, true",
      "multiRead: -101, one",
      "TTL: UNIMPLEMENTED",
      "ACL and chroot: ada, NOAUTH",
      "watches across a reconnection: NodeDataChanged /j/c, NodeDeleted /j/c, PersistentWatchRemoved /j, 1",
      "mutex: 30, 1",
      "read-write lock: false, true",
      "semaphore: false, true",
      "leader latch: first, second",
      "leader selector: [1, 1, 1]",
      "barrier: false, true",
      "double barrier: [3, 3, 3]",
      "atomic value: 30",
      "CuratorCache: NODE_CREATED /cache, NODE_CREATED /cache/a, NODE_CHANGED /cache/a, NODE_DELETED /cache/a",
      "TreeCache: NODE_ADDED /tree, NODE_ADDED /tree/a, NODE_UPDATED /tree/a, NODE_REMOVED /tree/a",
    ]);
    expect(errors).toEqual([]);
  });

  it("serves zkCli", async () => {
    const keeper = await startTestKeeper();
    const script: [command: string, output?: string][] = [
      ["create /a one", "Created /a"],
      ["create -s -e /a/e-", "Created /a/e-0000000000"],
      ["create -c /a/c", "Created /a/c"],
      ["addWatch /a"],
      ["set -v 0 /a second", "type:NodeDataChanged path:/a"],
      ["get /a", "second"],
      ["stat /a", "numChildren = 2"],
      ["ls /a", "[c, e-0000000000]"],
      ["getEphemerals /a", "[/a/e-0000000000]"],
      ["sync /a", "Sync is OK"],
      ["delete /a", "Node not empty: /a"],
      ["addauth digest ada:secret"],
      ["whoami", "digest: ada"],
      ["setAcl /a auth::cdrwa"],
      ["getAcl /a", "'digest,'ada:"],
      ["removewatches /a -a", "type:PersistentWatchRemoved"],
      ["deleteall /a"],
      ["ls /", "[zookeeper]"],
      ["quit"],
    ];
    const input = script.map(([command]) => `${command}\n`).join("");
    const { stdout, stderr } = await java(
      ["org.apache.zookeeper.ZooKeeperMain", "-server", keeper.clientAddress],
      input,
    );
    for (const [command, output = ""] of script) expect(stdout + stderr, command).toContain(output);
    expect(keeper.metrics().sessions).toBe(0);
  });

  it("gives the same results as the server, also where 3.8 differs", async () => {
    const server = await startZooKeeper(["forceSync=no"], { classpath: CLASSPATH });
    onTestFinished(() => server.stop());
    const scope = { watches: true, hiddenZnodes: true, mixedWatches: true, create2InMulti: true };
    const seen: (number | string)[] = [];
    for (let run = 0; run < 8; run++)
      seen.push(...(await compare(server.port, `run-${run}`, 600, scope)));
    expect(seen).toEqual(expect.arrayContaining([...OUTCOMES]));
  });
});
