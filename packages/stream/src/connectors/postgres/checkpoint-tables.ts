import { randomUUID } from "node:crypto";
import type { Pool } from "pg";
import type { ByteRanges } from "../../checkpoint/layer-file.ts";
import type { LayerReference } from "../../checkpoint/manifest-file.ts";
import { StreamError } from "../../base/stream-error.ts";
import { DURABLE_COMMIT, query } from "./transactions.ts";

/** The files of one checkpoint. They have the same formats as in a checkpoint directory. */
export interface CheckpointFiles {
  readonly id: number;
  readonly manifest: LayerReference;
  readonly layers: readonly LayerReference[];
}

/** The contents of a pipeline's row. */
export interface Catalog {
  /** Newest first. */
  readonly checkpoints: readonly CheckpointFiles[];
  /** ID of the newest checkpoint that sinks may have committed, or -1. */
  readonly committing: number;
}

/** Size of each chunk of a file but the last. It is part of the stored format. */
const CHUNK_BYTES = 262_144;

/** Results are text, so that the pool's type parsers do not matter. */
const CATALOG = "json_build_object('checkpoints', checkpoints, 'committing', committing)::text";

/**
 * One run's access to the tables. `table` has a row per pipeline, and `table_chunks` has its files.
 *
 * Every operation is a single statement, so a paused process holds no lock that would delay its
 * successor. An update of the row requires the run's epoch, which fences other runs, and raises
 * `sequence`, which fences this run's own statements that arrive after their connection broke.
 */
export class CheckpointTables {
  readonly #pool: Pool;
  readonly #table: string;
  readonly #chunks: string;
  readonly #name: string;
  /** Random, because a restored database would issue a counter's values again. */
  readonly #epoch = randomUUID();
  readonly #fenced = new AbortController();
  #hasClaimed = false;
  /** The `sequence` of the last update that was sent, whatever its outcome. */
  #sent = 0;
  /**
   * The `sequence` of the last confirmed update. If the row has a lower one, an update was lost.
   */
  #acknowledged = 0;
  #files = 0;

  constructor(pool: Pool, table: string, name: string) {
    this.#pool = pool;
    this.#table = table;
    this.#chunks = `${table}_chunks`;
    this.#name = name;
  }

  /** Aborted once any operation finds that another run has taken over. */
  get fenced(): AbortSignal {
    return this.#fenced.signal;
  }

  get hasClaimed(): boolean {
    return this.#hasClaimed;
  }

  /** Reads the catalog without taking over. */
  async peek(): Promise<Catalog> {
    const select = `SELECT ${CATALOG} AS value FROM ${this.#table} WHERE name = $1`;
    const [found] = (await this.#exist()) ? await this.#query(select) : [];
    return found ? (JSON.parse(found) as Catalog) : { checkpoints: [], committing: -1 };
  }

  /** Takes over on the first call. Returns a catalog that no earlier statement can change. */
  async settle(): Promise<Catalog> {
    if (!this.#hasClaimed) {
      if (!(await this.#exist())) await this.#create();
      await this.#query(
        `INSERT INTO ${this.#table} AS stored (name, epoch) VALUES ($1, $2)
           ON CONFLICT (name) DO UPDATE SET epoch = $2, sequence = 0 WHERE stored.epoch <> $2
           RETURNING ${DURABLE_COMMIT}`,
        this.#epoch,
      );
      this.#hasClaimed = true;
    }
    return this.#update({}, []);
  }

  async committing(id: number): Promise<void> {
    await this.#update({ set: ", committing = greatest(committing, $5)" }, [id]);
  }

  /** Atomically replaces the checkpoints, and deletes all files that they do not use. */
  async publish(checkpoints: readonly [CheckpointFiles, ...CheckpointFiles[]]): Promise<void> {
    const newest = filesOf(checkpoints[0]);
    const clauses = {
      set: ", checkpoints = $5",
      // A crash or failover since the chunks were written may have lost some.
      where: `AND $6 = (SELECT count(*) FROM ${this.#chunks} WHERE name = $1 AND file = ANY($7))`,
      with: `, unused AS (DELETE FROM ${this.#chunks}
               WHERE name = $1 AND file <> ALL($8) AND EXISTS (SELECT FROM updated))`,
    };
    await this.#update(clauses, [
      JSON.stringify(checkpoints),
      newest.reduce((sum, { bytes }) => sum + Math.ceil(bytes / CHUNK_BYTES), 0),
      newest.map(({ name }) => name),
      checkpoints.flatMap(filesOf).map(({ name }) => name),
    ]);
  }

  /** @throws {StreamError} `fenced`, or `damaged-checkpoint` if the database has lost an update. */
  async verifyEpoch(): Promise<void> {
    if (!this.#hasClaimed) return;
    const acknowledged = this.#acknowledged;
    const [sequence] = await this.#query(
      `SELECT sequence::text AS value FROM ${this.#table} WHERE name = $1 AND epoch = $2`,
      this.#epoch,
    );
    const which = `the checkpoints "${this.#name}" in ${this.#table}`;
    if (sequence === undefined) {
      const message = `another run has taken over ${which}, or they were deleted or restored. Different pipelines need different names`;
      this.#fenced.abort(new StreamError("fenced", message));
      this.fenced.throwIfAborted();
    }
    if (Number(sequence) < acknowledged) {
      const message = `${which} went back in time, as after a failover or restore. The next start resumes from an older checkpoint, and repeats the output that other systems have received since`;
      throw new StreamError("damaged-checkpoint", message);
    }
  }

  /** Writes a file under a new name, one chunk at a time. */
  async write(
    label: string,
    parts: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  ): Promise<LayerReference> {
    const name = `${label}-${this.#epoch}-${this.#files++}`;
    const insert = `INSERT INTO ${this.#chunks} (name, file, chunk, bytes) VALUES ($1, $2, $3, $4)`;
    let bytes = 0;
    for await (const chunk of chunksOf(parts)) {
      this.fenced.throwIfAborted();
      await this.#query(insert, name, bytes / CHUNK_BYTES, chunk);
      bytes += chunk.length;
    }
    return { name, bytes };
  }

  /** A file of one chunk is fetched once, instead of once per key group. */
  open({ name, bytes: size }: LayerReference): ByteRanges {
    let whole: Uint8Array | undefined;
    return async (positionOf, length) => {
      const position = positionOf(size);
      if (size > CHUNK_BYTES) return { position, bytes: await this.#read(name, position, length) };
      whole ??= await this.#read(name, 0, size);
      return { position, bytes: whole.slice(position, position + length) };
    };
  }

  /** Returns fewer bytes if a chunk is missing. */
  async #read(file: string, position: number, length: number): Promise<Uint8Array> {
    const bytes = new Uint8Array(length);
    for (let at = 0; at < length;) {
      const [piece] = await this.#query(
        `SELECT encode(substring(bytes FROM $4::int FOR $5::int), 'hex') AS value
           FROM ${this.#chunks} WHERE name = $1 AND file = $2 AND chunk = $3`,
        file,
        Math.floor((position + at) / CHUNK_BYTES),
        ((position + at) % CHUNK_BYTES) + 1,
        Math.min(length - at, CHUNK_BYTES),
      );
      if (!piece) {
        // A successor deletes files, which is not corruption.
        await this.verifyEpoch();
        return bytes.subarray(0, at);
      }
      at += Buffer.from(bytes.buffer, at).write(piece, "hex");
    }
    return bytes;
  }

  /** Durably updates the row. The parameters of the additional clauses start at `$5`. */
  async #update(
    clauses: Partial<Record<"set" | "where" | "with", string>>,
    values: readonly unknown[],
  ): Promise<Catalog> {
    const sequence = ++this.#sent;
    const [catalog] = await this.#query(
      `WITH updated AS (
         UPDATE ${this.#table} SET sequence = $4 ${clauses.set ?? ""}
           WHERE name = $1 AND epoch = $2 AND sequence >= $3 AND sequence < $4 ${clauses.where ?? ""}
           RETURNING ${CATALOG} AS value) ${clauses.with ?? ""}
       SELECT value, ${DURABLE_COMMIT} FROM updated`,
      this.#epoch,
      this.#acknowledged,
      sequence,
      ...values,
    );
    if (catalog === undefined) {
      await this.verifyEpoch();
      throw new StreamError("unavailable", `${this.#chunks} has lost a part of "${this.#name}"`);
    }
    this.#acknowledged = sequence;
    return JSON.parse(catalog) as Catalog;
  }

  /** `CREATE TABLE IF NOT EXISTS` would need the privilege even if the tables exist. */
  async #exist(): Promise<boolean> {
    const select = "SELECT WHERE to_regclass($1) IS NOT NULL AND to_regclass($2) IS NOT NULL";
    return (await query(this.#pool, select, [this.#table, this.#chunks])).rowCount === 1;
  }

  /** Chunks are not compressed, so that the server can read a range without the rest. */
  async #create(): Promise<void> {
    await query(
      this.#pool,
      `SELECT pg_advisory_xact_lock(hashtext('${this.#table}'));
       CREATE TABLE IF NOT EXISTS ${this.#table} (
         name text PRIMARY KEY, epoch uuid NOT NULL, sequence bigint NOT NULL DEFAULT 0,
         checkpoints jsonb NOT NULL DEFAULT '[]', committing bigint NOT NULL DEFAULT -1);
       CREATE TABLE IF NOT EXISTS ${this.#chunks} (
         name text REFERENCES ${this.#table} ON DELETE CASCADE, file text, chunk integer,
         bytes bytea NOT NULL, PRIMARY KEY (name, file, chunk));
       ALTER TABLE ${this.#chunks} ALTER bytes SET STORAGE EXTERNAL`,
    );
  }

  /** Runs a statement whose `$1` is the pipeline's name, and returns its column `value`. */
  async #query(text: string, ...values: unknown[]): Promise<string[]> {
    const { rows } = await query(this.#pool, text, [this.#name, ...values]);
    return rows.map(({ value }) => value as string);
  }
}

function filesOf({ manifest, layers }: CheckpointFiles): LayerReference[] {
  return [manifest, ...layers];
}

async function* chunksOf(
  parts: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Buffer> {
  let pieces: Uint8Array[] = [];
  let free = CHUNK_BYTES;
  for await (let part of parts) {
    while (part.length >= free) {
      yield Buffer.concat([...pieces, part.subarray(0, free)]);
      part = part.subarray(free);
      pieces = [];
      free = CHUNK_BYTES;
    }
    pieces.push(part);
    free -= part.length;
  }
  if (free < CHUNK_BYTES) yield Buffer.concat(pieces);
}
