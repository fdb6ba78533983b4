import { type Clock, type FileSystem, integerBetween, pick, type Random } from "@quorate/runtime";
import {
  Archive,
  type ArchivedPart,
  type BackupSource,
  directoryObjects,
  type ObjectStore,
  type Position,
} from "../src/archive/index.ts";
import { ALL_KEYS, type KvClient, KvError, KvStateMachine } from "../src/index.ts";
import type { WatchOracle } from "./watch-oracle.ts";

type BackupCoverage = "backups" | "backups restarted" | "revisions restored";

interface BackupUserWorld {
  readonly oracle: WatchOracle;
  readonly cover: (name: BackupCoverage, by?: number) => void;
}

/** Number of revisions that the final check restores. */
const RESTORED_REVISIONS = 12;
/** Number of those revisions that must survive pruning. */
const RETAINED_REVISIONS = 2;

/** Backs up the store continuously to its own disk. Every restored revision must be exact. */
export class BackupUser {
  readonly #kv: KvClient;
  readonly #objects: ObjectStore;
  readonly #archive: Archive;
  readonly #random: Random;
  readonly #everyMs: number;
  readonly #world: BackupUserWorld;
  readonly #stopping = new AbortController();

  constructor(
    kv: KvClient,
    own: { readonly clock: Clock; readonly random: Random; readonly fileSystem: FileSystem },
    world: BackupUserWorld,
  ) {
    this.#kv = kv;
    this.#objects = directoryObjects("/backups", own);
    this.#archive = new Archive({ objects: this.#objects }, own);
    this.#random = own.random;
    this.#everyMs = pick(own.random, [10, 100, 1_000]);
    this.#world = world;
  }

  /** Checks that each export contains everything that was committed before it was requested. */
  get #source(): BackupSource {
    return {
      exportFrom: async (revision) => {
        const { revision: known } = await this.#kv.range(ALL_KEYS, { countOnly: true });
        const part = await this.#kv.exportFrom(revision);
        if (part.revision >= known) return part;
        throw new Error(`revision ${known} is not in a backup that ends at ${part.revision}`);
      },
    };
  }

  stop(): void {
    this.#stopping.abort();
  }

  async run(): Promise<void> {
    await this.#archive.follow(this.#source, {
      signal: this.#stopping.signal,
      everyMs: this.#everyMs,
      consolidateEveryMs: 3_000,
      onPart: ({ part, fullSince }) => {
        if (part) this.#world.cover("backups");
        if (fullSince === "forgotten") this.#world.cover("backups restarted");
        if (fullSince === "another-store") throw new Error("the archive sees a different store");
      },
      onFailure: (error) => {
        if (!(error instanceof KvError && error.code === "unavailable")) throw error;
      },
    });
  }

  /** Verifies, restores and prunes the archive. Call it after the faults have ended. */
  async check(): Promise<void> {
    await this.#archive.create(this.#source);
    await this.#kv.stop();
    const parts = await this.#archive.parts();
    await this.#failToOverwrite(pick(this.#random, parts));
    const [fault] = await this.#archive.verify();
    if (fault) throw new Error(`${fault.part.name}: ${fault.error.message}`);
    const positions = Array.from({ length: RESTORED_REVISIONS }, () => this.#positionIn(parts));
    // In sequence, restores of a long archive would outlast the run's time to settle.
    await Promise.all(positions.map((position) => this.#checkRestore(position)));
    await this.#checkPruning(parts, positions.slice(0, RETAINED_REVISIONS));
  }

  #positionIn(parts: readonly ArchivedPart[]): Position {
    const { history, fromRevision, revision: last } = pick(this.#random, parts);
    // A full part's name does not record how far back its history reaches.
    const first = fromRevision === 0 ? last : fromRevision;
    return { history, revision: integerBetween(this.#random, first, last) };
  }

  async #checkRestore(position: Position): Promise<void> {
    const machine = new KvStateMachine();
    await this.#archive.restore(machine, position);
    const keys = machine.reads.range("\0", "\0");
    this.#world.oracle.checkState("a restored store", position.revision, keys);
    this.#world.cover("revisions restored");
  }

  /** A failed upload must leave the existing object intact. */
  async #failToOverwrite({ name }: ArchivedPart): Promise<void> {
    await this.#objects.put(name, this.#objects.get("missing")).catch(() => {});
    if ((await this.#objects.list()).some((object) => object.name === name)) return;
    throw new Error(`a failed upload removed ${name}`);
  }

  /** Prunes while a part is missing, then with a corrupt consolidated part, and restores. */
  async #checkPruning(
    parts: readonly ArchivedPart[],
    retained: readonly Position[],
  ): Promise<void> {
    const { history, revision } = parts.at(-1)!;
    const positions = [...retained, { history, revision }];
    const { parts: chain } = await this.#archive.locate(pick(this.#random, positions));
    const missing = pick(this.#random, chain).name;
    await this.#move(missing, "misplaced");
    await this.#archive.prune({ days: 0, positions });
    await this.#move("misplaced", missing);
    const consolidated = await this.#archive.consolidate();
    if (consolidated) await this.#objects.put(consolidated.name, garbage());
    // The newest chain is always retained, so let another store have it.
    await this.#archive.create(new KvStateMachine(), { newHistory: true });
    await this.#archive.prune({ days: 0, positions });
    for (const position of positions) await this.#checkRestore(position);
  }

  async #move(from: string, to: string): Promise<void> {
    await this.#objects.put(to, this.#objects.get(from));
    await this.#objects.remove(from);
  }
}

async function* garbage(): AsyncGenerator<Uint8Array> {
  yield Uint8Array.of(1, 2, 3);
}
