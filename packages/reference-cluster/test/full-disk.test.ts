/** @module-tag long */
import { execFileSync } from "node:child_process";
import { mkdir, open, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import type { NodeStatus } from "../src/index.ts";
import { BuiltCommand, type Child } from "@quorate/test-kit/built-command";
import { COMMAND, temporaryFolder, type TemporaryFolder } from "./child.ts";
import { statusOf } from "./gateway-calls.ts";

const TIMEOUT_MS = 120_000;
const SOON = { timeout: 60_000, interval: 100 };
/** With a load of orders: the disk is full once a log needs another block. */
const SMALL = ["--no-live", "--services", "1", "--dispatchers", "0"];

/** Why no file system of its own can be mounted at `path`; undefined when it is. */
function mountSmall(path: string): string | undefined {
  try {
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=64m", "quorate-test", path], {
      stdio: "pipe",
    });
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

async function fill(path: string): Promise<void> {
  const ballast = await open(path, "w");
  try {
    for (;;) await ballast.write(Buffer.alloc(4_096));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
  } finally {
    await ballast.close();
  }
}

describe("a node whose disk is full", { timeout: TIMEOUT_MS }, () => {
  const quorate = new BuiltCommand(COMMAND);
  let folder: TemporaryFolder;
  let disk: string;
  let isMounted = false;

  beforeAll(async () => {
    folder = await temporaryFolder();
    disk = join(folder.path, "n1");
  });

  afterAll(async () => {
    await quorate.killAll();
    if (isMounted) execFileSync("umount", ["--lazy", disk]);
    await folder.remove();
  });

  const up = (): Child => quorate.start("up", "--port", "0", "--data", folder.path, ...SMALL);

  it("is down and says why, and is back by itself once there is room", async (context) => {
    const first = up();
    await first.url();
    await first.interrupt();
    await rename(disk, `${disk}.moved`);
    await mkdir(disk);
    const obstacle = mountSmall(disk);
    context.skip(obstacle !== undefined, `no file system can be mounted: ${obstacle}`);
    isMounted = true;
    // Logs are extended ahead of what is written: their holes must stay holes.
    execFileSync("cp", ["-a", "--sparse=always", `${disk}.moved/.`, disk]);
    await rm(`${disk}.moved`, { recursive: true });

    const second = up();
    const url = await second.url();
    const node = async (): Promise<NodeStatus> => (await statusOf(url)).nodes[0]!;
    await fill(join(disk, "ballast"));
    // Again and again: each start may fail at another moment.
    await vi.waitFor(async () => {
      const { state, restarts, reason } = await node();
      expect([state, reason]).toEqual(["down", expect.stringContaining("no space left on device")]);
      expect(restarts).toBeGreaterThanOrEqual(3);
    }, SOON);
    await rm(join(disk, "ballast"));
    await vi.waitFor(async () => expect((await node()).state).toBe("up"), SOON);
    expect(await second.interrupt()).toBe(0);
  });
});
