import type { FileSystem } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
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

export function sendText({ port }: Keeper, command: string): Promise<string> {
  const socket = connect(port, "127.0.0.1");
  socket.write(command);
  return text(socket);
}

/** Resolves with the number of requests that a keeper has taken, once it takes no more. */
export async function settledRequests(keeper: Keeper, atLeast: number): Promise<number> {
  for (;;) {
    const before = keeper.metrics().requests;
    await sendText(keeper, "ruok");
    if (before >= atLeast && keeper.metrics().requests === before) return before;
  }
}

/** A file system in which `stall` delays every later durable write until the function that it returns is called. */
export function stallableDisk(): { fileSystem: FileSystem; stall: () => () => void } {
  const fileSystem = new MemoryFileSystem();
  const open = fileSystem.open.bind(fileSystem);
  let resumed = Promise.resolve();
  fileSystem.open = async (...parameters) => {
    const file = await open(...parameters);
    const write = file.writeDurably.bind(file);
    file.writeDurably = (...written) => resumed.then(() => write(...written));
    return file;
  };
  return {
    fileSystem,
    stall() {
      let resume!: () => void;
      resumed = new Promise((resolve) => (resume = resolve));
      return resume;
    },
  };
}
