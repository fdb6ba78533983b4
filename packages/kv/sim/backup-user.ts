import { type Clock, type FileSystem, integerBetween, pick, type Random } from "@quorate/runtime";
import { Archive, type BackupSource, folderObjects } from "../src/archive/index.ts";
import { ALL_KEYS, type KvClient, KvError, KvStateMachine } from "../src/index.ts";
import type { WatchOracle } from "./watch-oracle.ts";

type BackupCoverage = "backups" | "backups restarted" | "revisions restored";

interface BackupUserWorld {
  readonly oracle: WatchOracle;
  readonly cover: (name: BackupCoverage, by?: number) => void;
}

/** Number of revisions that the final check restores. */
const RESTORED_REVISIONS = 12;

/** Backs up the store continuously to its own disk. Every restored revision must be exact. */
export class BackupUser {
  readonly #kv: KvClient;
  readonly #archive: Archive;
  readonly #random: Random;
  readonly #everyMs: number;
  readonly #world: BackupUserWorld;
  readonly #ending = new AbortController();

  constructor(
    kv: KvClient,
    own: { readonly clock: Clock; readonly random: Random; readonly fileSystem: FileSystem },
    world: BackupUserWorld,
  ) {
    this.#kv = kv;
    this.#archive = new Archive({ objects: folderObjects("/backups", own) }, own);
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
    this.#ending.abort();
  }

  async run(): Promise<void> {
    await this.#archive.follow(this.#source, {
      signal: this.#ending.signal,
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

  /** Verifies the archive. Call it after the faults have ended. */
  async check(): Promise<void> {
    await this.#archive.create(this.#source);
    const [fault] = await this.#archive.verify();
    if (fault) throw new Error(`${fault.part.name}: ${fault.error.message}`);
    const parts = await this.#archive.parts();
    for (let count = 0; count < RESTORED_REVISIONS; count++) {
      const { fromRevision, revision: last } = pick(this.#random, parts);
      // A full part does not record how far back its history reaches.
      const first = fromRevision === 0 ? last : fromRevision;
      const revision = integerBetween(this.#random, first, last);
      const machine = new KvStateMachine();
      await this.#archive.restore(machine, { revision });
      this.#world.oracle.checkState("a restored store", revision, machine.reads.range("\0", "\0"));
      this.#world.cover("revisions restored");
    }
    await this.#kv.stop();
  }
}
