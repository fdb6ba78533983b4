import { join } from "node:path";
import { afterAll, afterEach, beforeEach } from "vitest";
import { BuiltCommand, type Child } from "@quorate/test-kit/built-command";
import { COMMAND, temporaryFolder, type TemporaryFolder } from "./child.ts";

/** The command `quorate`, and clusters in a folder that each test has for itself. */
export interface CommandInFolder {
  /** Runs the command to its end. */
  run(...args: readonly string[]): Promise<Child>;
  /** Starts a cluster, or the same one again. What a test leaves running is killed. */
  up(...options: readonly string[]): Child;
  /** Of something in the folder. */
  path(...parts: readonly string[]): string;
}

/**
 * To be called by a `describe`, whose hooks it adds.
 *
 * @param common options of every `quorate up`
 */
export function commandInFolder(...common: readonly string[]): CommandInFolder {
  const quorate = new BuiltCommand(COMMAND);
  let folder: TemporaryFolder;

  afterAll(() => quorate.killAll());

  beforeEach(async () => {
    folder = await temporaryFolder();
  });

  afterEach(async () => {
    await quorate.killAll();
    await folder.remove();
  });

  return {
    run: (...args) => quorate.run(...args),
    up: (...options) =>
      quorate.start("up", "--port", "0", "--data", folder.path, ...common, ...options),
    path: (...parts) => join(folder.path, ...parts),
  };
}
