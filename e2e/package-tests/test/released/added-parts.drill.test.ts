import { createHash } from "node:crypto";
import { appendFile, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { freePorts } from "@quorate/cluster/internal";
import { BuiltCommand, type Child } from "@quorate/test-kit/built-command";
import { expect, it, onTestFailed, onTestFinished, vi } from "vitest";
import { releases, storedData } from "./releases.ts";

const WAIT = { timeout: 60_000, interval: 200 };
/** The ports in `cluster.toml`. The last one is the gateway's. */
const STORED_PORTS = [17_001, 17_002, 17_003];

/** Moves the cluster to free ports, and returns the gateway's URL. */
async function moveToFreePorts(config: string): Promise<string> {
  const ports = await freePorts(STORED_PORTS.length);
  let file = await readFile(config, "utf8");
  for (const [at, port] of STORED_PORTS.entries())
    file = file.replace(`:${port}"`, `:${ports[at]}"`);
  await writeFile(config, file);
  return `http://127.0.0.1:${ports.at(-1)}`;
}

it.each(releases("added-parts"))(
  "a cluster of $release with a cluster.toml retains the store and the queue that were added",
  async (recording) => {
    const config = join(await storedData(recording), "cluster.toml");
    const url = await moveToFreePorts(config);
    const sha256 = createHash("sha256").update("secret").digest("hex");
    await appendFile(config, `\n[[tokens]]\nname = "test"\nrole = "write"\nsha256 = "${sha256}"\n`);
    const headers = { authorization: "Bearer secret" };
    const program = new BuiltCommand(join(recording.folder, "program.mjs"));
    const children: Child[] = [];
    const output = () => children.map(({ stdout, stderr }) => stdout + stderr).join("");
    const start = (kind: string, id: string) =>
      children.push(program.start(kind, "--config", config, "--id", id));
    const get = (path: string) =>
      expect.poll(async () => (await fetch(url + path, { headers })).json(), WAIT);
    onTestFinished(() => program.killAll());
    onTestFailed(() => console.error(output()));

    // Neither process declares the added parts, so the gateway must find them in the member list.
    start("node", "n1");
    start("gateway", "g1");
    await get("/status").toMatchObject({
      shards: [{ name: "rooms" }, { name: "guests", leader: "n1" }],
      parts: [{ name: "coordination" }, { name: "queue", leader: "n1" }],
    });

    vi.stubEnv("ADDED", "1");
    onTestFinished(() => void vi.unstubAllEnvs());
    start("desk", "d1");
    await get("/guests").toEqual({ guests: ["ada"], waiting: 1 });
    expect((await fetch(`${url}/guests/bob`, { method: "PUT", headers })).status).toBe(200);
    await get("/guests").toEqual({ guests: ["ada", "bob"], waiting: 2 });
    // A node that had not found them in `node.json` would have added them again.
    expect(output()).not.toContain("was added");
  },
);
