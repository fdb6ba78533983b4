import { join } from "node:path";
import { afterAll, afterEach, beforeEach } from "vitest";
import { BuiltCommand, type Child } from "@quorate/test-kit/built-command";
import { COMMAND, temporaryDirectory, type TemporaryDirectory } from "./child.ts";

/** Runs the `quorate` command with a separate data directory for each test. */
export interface CommandInDirectory {
  /** Runs the command until it exits. */
  run(...args: readonly string[]): Promise<Child>;
  /** Starts or restarts the cluster. It is killed after the test. */
  up(...options: readonly string[]): Child;
  /** Returns a path inside the data directory. */
  path(...parts: readonly string[]): string;
}

/**
 * Call it inside a `describe`, to which it adds hooks.
 *
 * @param common options of every `quorate up`
 */
export function commandInDirectory(...common: readonly string[]): CommandInDirectory {
  const quorate = new BuiltCommand(COMMAND);
  let directory: TemporaryDirectory;

  afterAll(() => quorate.killAll());

  beforeEach(async () => {
    directory = await temporaryDirectory();
  });

  afterEach(async () => {
    await quorate.killAll();
    await directory.remove();
  });

  return {
    run: (...args) => quorate.run(...args),
    up: (...options) =>
      quorate.start("up", "--port", "0", "--data", directory.path, ...common, ...options),
    path: (...parts) => join(directory.path, ...parts),
  };
}
