import { setImmediate } from "node:timers/promises";
import { ENCRYPTED_HEAD_BYTES, rejectEncrypted } from "@quorate/runtime/internal";
import { type FileSystem, systemFileSystem } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import type { StateCodec, StoredLayer } from "../core/state/layer.ts";
import { StreamError, validate } from "../base/stream-error.ts";
import { v8Codec } from "./v8-codec.ts";
import { readPart, writeWhole } from "./durable-files.ts";
import { encodeLayer, isWhole, openLayer } from "./layer-file.ts";
import { mergeLayers } from "./merge-keyed.ts";
import { readLayer } from "./read-layers.ts";
import type { Savepoint } from "./savepoint.ts";
import { CODEC, FILE_SYSTEM } from "./storage-rules.ts";

/** Options for `savepointDirectory`. */
export interface SavepointDirectoryOptions {
  /** The run's `codec`, if it has one. @default V8's structured clone */
  readonly codec?: StateCodec;
  /** The file system to use. @default the real one */
  readonly fileSystem?: FileSystem;
}

/** A self-contained savepoint in a directory. */
export interface SavepointDirectory extends Savepoint {
  /** Replaces the savepoint with the state of these layers. It is durable when this resolves. */
  write(layers: readonly StoredLayer[]): Promise<void>;
}

const NAME = "savepoint";
const RULES: OptionRules<SavepointDirectoryOptions> = { codec: CODEC, fileSystem: FILE_SYSTEM };

/**
 * Returns a savepoint directory. Pass it to `run.stop()` or `run.savepoint()` to write it, or as
 * the option `from` to start from it.
 *
 * @throws {StreamError} `invalid-option`
 */
export function savepointDirectory(
  directory: string,
  options?: SavepointDirectoryOptions,
): SavepointDirectory {
  validate.argument("directory", directory, is.nonEmptyString);
  const given = validate.options("savepointDirectory", options, RULES);
  const { codec = v8Codec, fileSystem = systemFileSystem } = given;
  const path = `${directory}/${NAME}`;
  const open = async (): Promise<readonly StoredLayer[]> => {
    const layer = await openLayer(fileSystem, path);
    if (layer && (await isWhole(layer))) return [layer];
    const head = await readPart(fileSystem, path, () => 0, ENCRYPTED_HEAD_BYTES);
    if (head) rejectEncrypted(path, head.bytes);
    const problem = head ? "is damaged" : "does not exist";
    throw new StreamError("damaged-checkpoint", `the savepoint ${path} ${problem}`);
  };
  return {
    async write(layers) {
      await fileSystem.makeDirectory(directory);
      const merged = mergeLayers(layers, true, codec);
      await writeWhole(fileSystem, path, encodeLayer(merged, setImmediate));
      await fileSystem.syncDirectory(directory);
    },
    open,
    read: async () => Promise.all((await open()).map((layer) => readLayer(layer))),
  };
}
