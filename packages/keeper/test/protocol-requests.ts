import { type FileSystem } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import type { KeeperOptions } from "../src/index.ts";
import { OPCODE } from "../src/protocol/codes.ts";
import { RawClient, type Request, request } from "./raw-client.ts";
import { startTestKeeper } from "./test-keeper.ts";

export const MIB = 1_024 * 1_024;
export const CLOSED = "the connection is closed";
export const exists = (path: string, watch = false): Request => request(OPCODE.exists, path, watch);
export const getData = (path: string): Request => request(OPCODE.getData, path, false);

/** Starts a keeper whose time stands still, and connects a client. */
export async function start(
  options: Partial<KeeperOptions> = {},
  fileSystem: FileSystem = new MemoryFileSystem(),
) {
  const clock = new VirtualClock();
  const errors: Error[] = [];
  const keeper = await startTestKeeper(
    { onClientError: (error) => errors.push(error), ...options },
    { clock, fileSystem },
  );
  return { keeper, clock, errors, client: await RawClient.open(keeper.port) };
}
