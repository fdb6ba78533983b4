import { setImmediate } from "node:timers/promises";
import type { CheckpointLayer, StateCodec } from "../core/state/layer.ts";
import { validate } from "../base/stream-error.ts";
import { v8Codec } from "./v8-codec.ts";
import type { Checkpoint } from "./checkpoint.ts";
import type { CheckpointStore, NewCheckpoint, SavedCheckpoint } from "./checkpoint-store.ts";
import { bytesOfLayers } from "./layer-bytes.ts";
import { mergeLayers } from "./merge-keyed.ts";
import { MAX_LAYERS, mergeFrom } from "./merge-rule.ts";
import { readLayer } from "./read-layers.ts";
import { CODEC } from "./storage-rules.ts";

/**
 * Holds the newest checkpoint in memory. It survives a restart of the run, but not of the process.
 *
 * @param codec The run's `codec`, if it has one. The default is V8's structured clone.
 */
export function memoryCheckpoints(codec: StateCodec = v8Codec): CheckpointStore {
  validate.argument("codec", codec, CODEC);
  return new MemoryCheckpoints(codec);
}

/** Whether the checkpoints outlive the process, as `save` requires of every other store. */
export function isDurable(store: CheckpointStore): boolean {
  return store.acquire !== undefined || !(store instanceof MemoryCheckpoints);
}

class MemoryCheckpoints implements CheckpointStore {
  readonly #codec: StateCodec;
  #latest: Checkpoint | undefined;

  constructor(codec: StateCodec) {
    this.#codec = codec;
  }

  async latest(): Promise<Checkpoint | undefined> {
    return this.#latest;
  }

  async save({ id, base, layers: stored, transactions }: NewCheckpoint): Promise<SavedCheckpoint> {
    const added: CheckpointLayer[] = [];
    for (const layer of stored) added.push(await readLayer(layer));
    let layers = base === undefined ? [...added] : [...(this.#latest?.layers ?? []), ...added];
    const sizes = layers.map((layer) => bytesOfLayers([layer]));
    const from = mergeFrom(sizes, MAX_LAYERS);
    if (from !== undefined) {
      const merged = mergeLayers(layers.slice(from), from === 0, this.#codec);
      layers = [...layers.slice(0, from), await readLayer(merged, setImmediate)];
    }
    this.#latest = { id, layers, transactions };
    return { bytes: bytesOfLayers(added) };
  }

  async committing(): Promise<void> {}
}
