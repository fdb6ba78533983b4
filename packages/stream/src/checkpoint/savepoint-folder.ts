import { setImmediate } from "node:timers/promises";
import { type FileSystem, systemFileSystem } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options";
import type { StateCodec, StoredLayer } from "../core/state/layer.ts";
import { StreamError, validate } from "../stream-error.ts";
import { v8Codec } from "../v8-codec.ts";
import { readPart, writeWhole } from "./durable-files.ts";
import { encodeLayer, isWhole, openLayer } from "./layer-file.ts";
import { mergeLayers } from "./merge-keyed.ts";
import { readLayer } from "./read-layers.ts";
import type { Savepoint } from "./savepoint.ts";
import { CODEC, FILE_SYSTEM } from "./storage-rules.ts";

export interface SavepointFolderOptions {
  /** The run's, if it has one of its own. @default V8's structured clone */
  readonly codec?: StateCodec;
  /** @default the system's */
  readonly fileSystem?: FileSystem;
}

/** A savepoint in a folder that holds all of it. */
export interface SavepointFolder extends Savepoint {
  /** Puts the state of these layers there, instead of what was. Durable when it resolves. */
  write(layers: readonly StoredLayer[]): Promise<void>;
}

const NAME = "savepoint";
const RULES: OptionRules<SavepointFolderOptions> = { codec: CODEC, fileSystem: FILE_SYSTEM };

/** A folder that a savepoint is written to, or read from. */
export function savepointFolder(dir: string, options?: SavepointFolderOptions): SavepointFolder {
  validate.argument("dir", dir, is.nonEmptyString);
  const given = validate.options("savepointFolder", options, RULES);
  const { codec = v8Codec, fileSystem = systemFileSystem } = given;
  const path = `${dir}/${NAME}`;
  const open = async (): Promise<readonly StoredLayer[]> => {
    const layer = await openLayer(fileSystem, path);
    if (layer && (await isWhole(layer))) return [layer];
    const isThere = await readPart(fileSystem, path, () => 0, 0);
    const what = isThere ? "is damaged" : "is not there";
    throw new StreamError("damaged-checkpoint", `the savepoint ${path} ${what}`);
  };
  return {
    async write(layers) {
      await fileSystem.makeDirectory(dir);
      const merged = mergeLayers(layers, true, codec);
      await writeWhole(fileSystem, path, encodeLayer(merged, setImmediate));
      await fileSystem.syncDirectory(dir);
    },
    open,
    read: async () => Promise.all((await open()).map((layer) => readLayer(layer))),
  };
}
