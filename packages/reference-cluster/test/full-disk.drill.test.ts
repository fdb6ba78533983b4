import { execFileSync } from "node:child_process";
import { mkdir, open, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import type { NodeStatus } from "../src/index.ts";
import { BuiltCommand, type Child } from "@quorate/test-kit/built-command";
import { COMMAND, temporaryDirectory, type TemporaryDirectory } from "./child.ts";
import { statusOf } from "./gateway-calls.ts";

const TIMEOUT_MS = 120_000;
const SOON = { timeout: 60_000, interval: 100 };
/** Runs with a load, so the disk is full as soon as a log needs another block. */
const SMALL = ["--no-live", "--services", "1", "--dispatchers", "0"];

/** Mounts a small file system at `path`. Returns the reason if that is not possible. */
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
  let directory: TemporaryDirectory;
  let disk: string;
  let isMounted = false;

  beforeAll(async () => {
    directory = await temporaryDirectory();
    disk = join(directory.path, "n1");
  });

  afterAll(async () => {
    await quorate.killAll();
    if (isMounted) execFileSync("umount", ["--lazy", disk]);
    await directory.remove();
  });

  const up = (): Child => quorate.start("up", "--port", "0", "--data", directory.path, ...SMALL);

  it("goes down with the reason, and recovers automatically when space is freed", async (context) => {
    const first = up();
    await first.url();
    await first.interrupt();
    await rename(disk, `${disk}.moved`);
    await mkdir(disk);
    const obstacle = mountSmall(disk);
    context.skip(obstacle !== undefined, `no file system can be mounted: ${obstacle}`);
    isMounted = true;
    // Logs are preallocated, so their sparse regions must stay sparse.
    execFileSync("cp", ["-a", "--sparse=always", `${disk}.moved/.`, disk]);
    await rm(`${disk}.moved`, { recursive: true });

    const second = up();
    const url = await second.url();
    const node = async (): Promise<NodeStatus> => (await statusOf(url)).nodes[0]!;
    await fill(join(disk, "ballast"));
    // Check repeatedly, because each start may fail at a different point.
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
