import { MemoryFileSystem } from "@quorate/runtime/testing";
import { onTestFinished } from "vitest";
import { type Keeper, type KeeperOptions, startKeeper } from "../src/index.ts";

/** Starts a standalone keeper on a free port, with its files in memory. It stops with the test. */
export async function startTestKeeper(
  options: Partial<KeeperOptions> = {},
  dependencies: Parameters<typeof startKeeper>[1] = {},
): Promise<Keeper> {
  const keeper = await startKeeper(
    { directory: "/data", port: 0, ...options },
    { fileSystem: new MemoryFileSystem(), ...dependencies },
  );
  onTestFinished(() => keeper.stop());
  return keeper;
}
