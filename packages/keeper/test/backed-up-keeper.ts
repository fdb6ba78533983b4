import type { FileSystem } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import type { Keeper } from "../src/index.ts";
import { RawClient } from "./raw-client.ts";
import { startTestKeeper } from "./test-keeper.ts";

export const fileSystem = new MemoryFileSystem();
let paths = 0;
export const newPath = (): string => `/${paths++}`;

export async function start(
  directory = newPath(),
  files: FileSystem = fileSystem,
): Promise<{ keeper: Keeper; client: RawClient }> {
  const keeper = await startTestKeeper({ directory }, { fileSystem: files });
  return { keeper, client: await RawClient.open(keeper.port) };
}

export async function backUp(keeper: Keeper): Promise<string> {
  const file = newPath();
  await keeper.backup(file);
  return file;
}
