import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import type { ServerKind } from "./server.ts";
import type { Workbench } from "./workbench.ts";

const packageDirectory = join(import.meta.dirname, "../..");
const FRAGMENT = /```ts fragment\n([^]*?)```/;

/** Stores with a reference page of their own. Its first `ts fragment` block is the example. */
const OWN_PAGES: Readonly<Record<string, string>> = { Redis: "redis", PostgreSQL: "postgres" };

function readExample(serverName: string): string {
  const pathOf = (page: string): string =>
    join(packageDirectory, `../../docs/reference/distributed-lock-${page}.md`);
  const ownPage = OWN_PAGES[serverName];
  const text = ownPage
    ? readFileSync(pathOf(ownPage), "utf8")
    : readFileSync(pathOf("backends"), "utf8").split(`## ${serverName}\n`)[1];
  const code = FRAGMENT.exec(text ?? "")?.[1];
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
