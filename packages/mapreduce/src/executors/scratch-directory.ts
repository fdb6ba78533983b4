import { join } from "node:path";
import { messageOf } from "@quorate/runtime/options/internal";
import { type Disk, PRIVATE_MODE } from "../disk/disk.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { leftByKilledRuns, newRunId, removeLeftovers } from "./killed-runs.ts";

/**
 * Creates a run's private temporary directory. Also removes those of killed runs, which can be as
 * large as their input.
 *
 * @throws {MapReduceError} `invalid-job` if the directory cannot be created.
 */
export function makeScratchDirectory(disk: Disk, parent: string): string {
  const directoryOf = (run: string): string => join(parent, `quorate-mapreduce-${run}`);
  const directory = directoryOf(newRunId());
  try {
    disk.makeDirectory(parent);
    disk.makeDirectory(directory, PRIVATE_MODE);
  } catch (error) {
    const message = `scratchDirectory ${parent} cannot be used: ${messageOf(error)}`;
    throw new MapReduceError("invalid-job", `${message}; choose another directory`, {
      cause: error,
    });
  }
  removeLeftovers(disk, leftByKilledRuns(disk, parent, directoryOf));
  return directory;
}
