import { setImmediate } from "node:timers/promises";
import { type Clock, pause } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { Pool } from "pg";
import type { Checkpoint, StoredCheckpoint } from "../../checkpoint/checkpoint.ts";
import type {
  CheckpointStore,
  NewCheckpoint,
  SavedCheckpoint,
} from "../../checkpoint/checkpoint-store.ts";
import { encodeLayer, isWhole, openLayerFrom } from "../../checkpoint/layer-file.ts";
import {
  decodeManifest,
  encodeManifest,
  type LayerReference,
} from "../../checkpoint/manifest-file.ts";
import { mergeLayers } from "../../checkpoint/merge-keyed.ts";
import { MAX_LAYERS, mergeFrom } from "../../checkpoint/merge-rule.ts";
import { readIfWhole } from "../../checkpoint/read-layers.ts";
import { CODEC } from "../../checkpoint/storage-rules.ts";
import type { StateCodec, StoredLayer } from "../../core/state/layer.ts";
import { StreamError, validate } from "../../base/stream-error.ts";
import { v8Codec } from "../../checkpoint/v8-codec.ts";
import { type CheckpointFiles, CheckpointTables } from "./checkpoint-tables.ts";
import { POOL, TABLE_NAME } from "./option-rules.ts";
import { clockOf } from "../shared/dependencies.ts";

/** Options for `postgresCheckpoints`. */
export interface PostgresCheckpointsOptions {
  /** Identifies the pipeline. A run takes over from any other run with the same name. */
  readonly name: string;
  /**
   * The table, which pipelines can share. It is created if missing, as is a second table with the
   * suffix `_chunks`.
   *
   * @default "quorate_stream_checkpoints"
   */
  readonly table?: string;
  /**
   * Time between two checks for a takeover, in ms. It limits how long a replaced run holds its
   * sources. That run cannot store a checkpoint in the meantime.
   *
   * @default 1000
   * @internal
   */
  readonly pollIntervalMs?: number;
  /**
   * Number of layers at which the newer ones are merged, at least 2.
   *
   * @default 12
   * @internal
   */
  readonly maxLayers?: number;
  /** The run's `codec`, if it has one. @default V8's structured clone */
  readonly codec?: StateCodec;
}

const RULES: OptionRules<PostgresCheckpointsOptions> = {
  name: required(is.nonEmptyString),
  table: TABLE_NAME,
  pollIntervalMs: is.integer({ min: 1 }),
  maxLayers: is.integer({ min: 2 }),
  codec: CODEC,
};

/**
 * Stores incremental checkpoints in PostgreSQL, so that a pipeline needs no persistent disk. The
 * run that starts last takes over, and an earlier one fails with `fenced`.
 *
 * @throws {StreamError} `invalid-option`
 */
export function postgresCheckpoints(
  pool: Pool,
  options: PostgresCheckpointsOptions,
  dependencies?: { readonly clock?: Clock },
): CheckpointStore {
  const clock = clockOf("postgresCheckpoints", dependencies);
  validate.argument("pool", pool, POOL);
  return new PostgresCheckpoints(pool, clock, {
    table: "quorate_stream_checkpoints",
    pollIntervalMs: 1_000,
    maxLayers: MAX_LAYERS,
    codec: v8Codec,
    ...validate.options("postgresCheckpoints", options, RULES),
  });
}

/** Loads or verifies a layer. Returns `undefined` if it is corrupt. */
type Take<L> = (layer: StoredLayer) => Promise<L | undefined>;
type Loaded<L> = Omit<Checkpoint, "layers"> & { readonly layers: readonly L[] };

class PostgresCheckpoints implements CheckpointStore {
  readonly location: string;
  readonly #pool: Pool;
  readonly #clock: Clock;
  readonly #options: Required<PostgresCheckpointsOptions>;
  /** Replaced for each run. An operation reads it once, so it never uses a later run's epoch. */
  #tables: CheckpointTables;
  #isAcquired = false;

  constructor(pool: Pool, clock: Clock, options: Required<PostgresCheckpointsOptions>) {
    this.location = `${options.table}/${options.name}`;
    this.#pool = pool;
    this.#clock = clock;
    this.#options = options;
    this.#tables = new CheckpointTables(pool, options.table, options.name);
  }

  /**
   * Does not take over from an earlier run yet. The first `tables.settle()` does, when a checkpoint
   * is loaded, so that the run's restart strategy covers a server that is down. It stores this
   * run's epoch, after which the earlier run's updates fail.
   */
  async acquire(purpose?: "read"): Promise<AsyncDisposable & { readonly fenced?: AbortSignal }> {
    const { table, name } = this.#options;
    if (this.#isAcquired) {
      const message = `another run in this process uses the checkpoints "${name}"; stop that run first`;
      throw new StreamError("in-use", message);
    }
    if (purpose === "read") return { [Symbol.asyncDispose]: async () => {} };
    this.#isAcquired = true;
    this.#tables = new CheckpointTables(this.#pool, table, name);
    const released = new AbortController();
    void this.#poll(this.#tables, released.signal);
    return {
      fenced: this.#tables.fenced,
      [Symbol.asyncDispose]: async () => {
        released.abort();
        this.#isAcquired = false;
      },
    };
  }

  latest(): Promise<Checkpoint | undefined> {
    return this.#newest(readIfWhole);
  }

  open(verify: boolean): Promise<StoredCheckpoint | undefined> {
    return this.#newest(async (layer) => (!verify || (await isWhole(layer)) ? layer : undefined));
  }

  async openBeforeTakeover(): Promise<StoredCheckpoint | undefined> {
    return this.#tables.hasClaimed ? undefined : this.#newest(async (layer) => layer, false);
  }

  async save({ id, base, layers: added, transactions }: NewCheckpoint): Promise<SavedCheckpoint> {
    const tables = this.#tables;
    // The base is retained, because the next call names it again if this one appears to fail.
    const before = (await tables.settle()).checkpoints.filter((each) => each.id === base);
    if (base !== undefined && before.length === 0) throw this.#damaged(base, "its manifest");
    const written: LayerReference[] = [];
    for (const layer of added) written.push(await tables.write(`layer-${id}`, encodeLayer(layer)));
    const layers = await this.#merged(tables, id, [...(before[0]?.layers ?? []), ...written]);
    const encoded = encodeManifest({ id, layers, transactions }, this.#options.codec);
    const manifest = await tables.write(`checkpoint-${id}`, [encoded]);
    await tables.publish([{ id, manifest, layers }, ...before]);
    return { bytes: written.reduce((sum, { bytes }) => sum + bytes, 0) };
  }

  committing(id: number): Promise<void> {
    return this.#tables.committing(id);
  }

  /** A run that is quiet or reading a snapshot stores nothing, and would not notice a takeover. */
  async #poll(tables: CheckpointTables, released: AbortSignal): Promise<void> {
    while (!tables.fenced.aborted) {
      await pause(this.#clock, this.#options.pollIntervalMs, [released]);
      if (released.aborted) return;
      // The next checkpoint reports any other failure.
      await tables.verifyEpoch().catch(() => {});
    }
  }

  async #newest<L>(take: Take<L>, takesOver = this.#isAcquired): Promise<Loaded<L> | undefined> {
    const tables = this.#tables;
    const { checkpoints, committing } = await (takesOver ? tables.settle() : tables.peek());
    for (const [at, files] of checkpoints.entries()) {
      const found = await this.#read(tables, files, take);
      if (typeof found !== "string") return found;
      // Sinks may have committed checkpoint `committing`, and an older one would repeat output.
      const older = checkpoints[at + 1];
      if (!older || older.id < committing) throw this.#damaged(files.id, found);
    }
    return undefined;
  }

  /** Returns the checkpoint, or the name of a file that is corrupt. */
  async #read<L>(
    tables: CheckpointTables,
    files: CheckpointFiles,
    take: Take<L>,
  ): Promise<Loaded<L> | string> {
    const encoded = await tables.open(files.manifest)(() => 0, files.manifest.bytes);
    const manifest = encoded && decodeManifest(encoded.bytes, this.#options.codec);
    if (!manifest) return files.manifest.name;
    const layers: L[] = [];
    for (const file of manifest.layers) {
      const opened = await openLayerFrom(tables.open(file), file.name);
      const layer = opened && (await take(opened));
      if (!layer) return file.name;
      layers.push(layer);
    }
    return { ...manifest, layers };
  }

  /** Merges the newest layers into one if there are too many. */
  async #merged(
    tables: CheckpointTables,
    id: number,
    layers: LayerReference[],
  ): Promise<LayerReference[]> {
    const { maxLayers, codec } = this.#options;
    const sizes = layers.map(({ bytes }) => bytes);
    const from = mergeFrom(sizes, maxLayers);
    if (from === undefined) return layers;
    const opened: StoredLayer[] = [];
    for (const file of layers.slice(from)) {
      const layer = await openLayerFrom(tables.open(file), file.name);
      if (!layer) throw this.#damaged(id, file.name);
      opened.push(layer);
    }
    const merged = encodeLayer(mergeLayers(opened, from === 0, codec), setImmediate);
    return [...layers.slice(0, from), await tables.write(`layer-${id}`, merged)];
  }

  #damaged(id: number, file: string): StreamError {
    const { name, table } = this.#options;
    const message = `checkpoint ${id} of "${name}": ${file} cannot be read from ${table}_chunks, and no older checkpoint is safe to resume from`;
    return new StreamError("damaged-checkpoint", message);
  }
}
