import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import type { ServerKind } from "./server.ts";
import type { Workbench } from "./workbench.ts";

const packageDirectory = join(import.meta.dirname, "../..");
const PAGES: Record<string, string> = { PostgreSQL: "postgres", ZooKeeper: "backends" };
const PROGRAM = /```ts program\n([^]*?)```/;

/** Returns the first `ts program` block of the store's reference page. */
function readExample(serverName: string): string {
  const page = PAGES[serverName] ?? serverName.toLowerCase();
  const path = join(packageDirectory, `../../docs/reference/distributed-lock-${page}.md`);
  const code = PROGRAM.exec(readFileSync(path, "utf8"))?.[1];
  if (code === undefined) throw new Error(`the reference has no example for ${serverName}`);
  return code;
}

/** Runs the store's example from the reference against a real server. */
export function exampleCase({ name }: ServerKind, bench: Workbench): void {
  it("the example in the reference runs unchanged", async () => {
    const code = readExample(name);
    const address = `127.0.0.1:${bench.server.port}`;
    const child = spawn(process.execPath, ["--input-type=module"], {
      cwd: packageDirectory,
      env: {
        ...process.env,
        ETCD_URL: `http://${address}`,
        REDIS_URL: `redis://${address}`,
        ZOOKEEPER: address,
        POSTGRES_URL: `postgres://postgres@${address}/postgres`,
      },
      stdio: ["pipe", "pipe", "inherit"],
    });
    let output = "";
    child.stdout.on("data", (chunk: Buffer) => void (output += chunk.toString()));
    // The examples import the all-in-one package, which the workspace does not contain.
    child.stdin.end(code.replaceAll('"quorate/', '"@quorate/'));
    const [exitCode] = (await once(child, "close")) as [number];
    expect(output).toMatch(/^held under token \d+\n$/);
    expect(exitCode).toBe(0);
  });
}
