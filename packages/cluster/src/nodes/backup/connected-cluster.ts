import { ALL_KEYS, consistentCut, type ExtendedKvClient, type KvClient } from "@quorate/kv";
import {
  is,
  isProgrammingError,
  messageOf,
  type OptionRules,
} from "@quorate/runtime/options/internal";
import { ClusterError, validate } from "../../cluster-error.ts";
import { COORDINATION } from "../coordination.ts";
import type {
  BackupCluster,
  BackupStore,
  ClusterLayout,
  Counts,
  Cut,
  SectionPart,
  SectionParts,
} from "./backup-cluster.ts";
import { advancePast, restoreCoordination } from "./restore-coordination.ts";
import {
  markRestore,
  requireNoRestore,
  RESTORE_MARKER,
  unmarkRestore,
  untilPaused,
} from "./restore-marker.ts";
import type { NamedSection, Section } from "./sections.ts";

/** Facts about the application that its backups need. */
export interface BackupOptions {
  /**
   * JSON that describes which shard holds which key, such as a hash ring. A backup can be restored
   * only into a cluster with an equal value.
   */
  readonly placement?: unknown;
  /** Key prefixes in the coordination store that are not restored, because they are recomputed. */
  readonly derivedPrefixes?: readonly string[];
  /** Descriptions of application data that is in no backup. `create` and `restore` print them. */
  readonly notIncluded?: readonly string[];
  /**
   * Returns the highest fencing token in the restored shards. Later tokens are greater. Only
   * backups without a restore point need this, because they lack the coordination store.
   */
  readonly highestToken?: (stores: ReadonlyMap<string, KvClient>) => Promise<number>;
}

/** The data of a cluster. */
export interface ClusterData {
  readonly shards: ReadonlyMap<string, ExtendedKvClient>;
  readonly coordination: ExtendedKvClient;
  readonly sections: () => Promise<readonly NamedSection[]>;
  /** Brings `shards` and `sections` up to date with what the nodes run. */
  readonly refresh?: () => Promise<unknown>;
  /** False if the nodes may have leaderless stores that this process was not told about. */
  readonly knowsLeaderless?: () => boolean;
  /** True if the nodes run a queue that `sections` omits, because it cannot elect a leader. */
  readonly isQueueLost?: () => boolean;
  readonly isEncrypted?: () => boolean;
}

const RULES: OptionRules<BackupOptions> = {
  placement: is.anything,
  derivedPrefixes: is.arrayOf(is.nonEmptyString),
  notIncluded: is.arrayOf(is.string),
  highestToken: is.function,
};
const NOT_INCLUDED = [
  "locks, service registrations and other leased keys of the coordination store",
  "the list of nodes",
  "encryption keys, access tokens, certificates and cluster.toml",
];
const UNLISTED_STORES = "leaderless stores, unless the gateway's `leaderless` option lists them";
const LOST_QUEUE =
  "the queue, which has no majority because its voters are down or have left the cluster";
/** Long enough for an election, or for nodes that are busy. */
const CALL = { timeoutMs: 30_000 };
/** Attempts at a cut. It is repeated if a section's result is `LOST`. */
const MAX_CUTS = 3;
/**
 * The result for a section whose state at the cut can no longer be fetched. Compared by identity.
 */
const LOST = {
  failure: `its state was lost after each of ${MAX_CUTS} cuts, because its leader changed or too many backups run concurrently; try again`,
};

/** Backs up and restores a cluster through the clients of its nodes. */
export class ConnectedCluster implements BackupCluster {
  readonly #data: ClusterData;
  readonly #options: BackupOptions;

  constructor(data: ClusterData, options?: BackupOptions) {
    this.#data = data;
    this.#options = validate.options("backup", options, RULES);
  }

  async layout(): Promise<ClusterLayout> {
    await this.#data.refresh?.();
    const sections = await this.#data.sections();
    return {
      shards: [...this.#data.shards.keys()],
      sections: sections.map(({ name, mayLag, isAlwaysFull, storesChanges }) => ({
        name,
        mayLag,
        isAlwaysFull,
        storesChanges,
      })),
      placement: this.#options.placement,
      isEncrypted: this.#data.isEncrypted?.(),
      notIncluded: [
        ...NOT_INCLUDED,
        ...(this.#data.knowsLeaderless?.() === false ? [UNLISTED_STORES] : []),
        ...(this.#data.isQueueLost?.() ? [LOST_QUEUE] : []),
        ...sections.flatMap(({ section }) => section.notIncluded ?? []),
        ...(this.#options.notIncluded ?? []),
      ],
    };
  }

  store(name: string): BackupStore {
    const { shards, coordination } = this.#data;
    const client = name === COORDINATION ? coordination : shards.get(name);
    if (!client) throw new ClusterError("invalid-option", `the cluster has no store ${name}`);
    return {
      exportFrom: (revision) => client.exportFrom(revision, CALL),
      importFrom: async (parts, options) => {
        if (client !== coordination) return client.importFrom(parts, options);
        await this.#requireRestoring();
        const skipped = this.#options.derivedPrefixes ?? [];
        return restoreCoordination(client, parts, {
          revision: options?.revision,
          storeId: options?.storeId,
          skipped,
        });
      },
    };
  }

  async cut(): Promise<Cut> {
    const { shards, coordination } = this.#data;
    await requireNoRestore(coordination);
    await this.#data.refresh?.();
    const sections = await this.#data.sections();
    const mark = (hasHistory: boolean, revisions: ReadonlyMap<string, number>) =>
      Promise.all(
        sections
          .filter((each) => each.hasHistory === hasHistory)
          .map((each) => markSection(each, revisions.get(COORDINATION) ?? 0)),
      );
    for (let attempt = 1; ; attempt++) {
      const { revisions, captured } = await consistentCut(
        new Map([...shards, [COORDINATION, coordination]]),
        { ...CALL, during: (current) => mark(true, current) },
      );
      // Writes are delayed during the cut, so only the sections that can later export their state
      // at that instant are marked inside it. The others are marked now.
      const marks = [...captured, ...(await mark(false, revisions))];
      const positions = await Promise.all(marks.map((fetch) => fetch()));
      if (attempt < MAX_CUTS && positions.some(([, position]) => position === LOST)) continue;
      return {
        identity: coordination.history ?? "",
        revisions: Object.fromEntries(revisions),
        sections: Object.fromEntries(positions),
      };
    }
  }

  exportSection(name: string, position: unknown, since?: unknown): Promise<SectionPart> {
    return this.#withSection(name, (section) => section.export(position, since));
  }

  async requireEmpty(): Promise<void> {
    await requireNoRestore(this.#data.coordination);
    await this.#requireNoData();
  }

  async beginRestore(): Promise<void> {
    const { coordination } = this.#data;
    await markRestore(coordination);
    try {
      await untilPaused(coordination);
      await this.#requireNoData();
    } catch (error) {
      // Removing the marker is safe: this call wrote it, and nothing was restored yet.
      await unmarkRestore(coordination, "nothing");
      throw error;
    }
  }

  async importSection(name: string, parts: SectionParts): Promise<Counts> {
    await this.#requireRestoring();
    return this.#withSection(name, (section) => section.import(parts));
  }

  async finishRestore(): Promise<void> {
    const { shards, coordination } = this.#data;
    await this.#requireRestoring();
    const token = await this.#options.highestToken?.(shards);
    if (token) await advancePast(coordination, token);
    await unmarkRestore(coordination, "everything");
  }

  async #requireNoData(): Promise<void> {
    const used: string[] = [];
    for (const [name, shard] of this.#data.shards) {
      const { revision } = await shard.range(ALL_KEYS, { ...CALL, limit: 1, keysOnly: true });
      // A new store is at revision 1, so this also finds one whose keys were all deleted.
      if (revision > 1) used.push(name);
    }
    for (const { name } of await this.#data.sections()) {
      if (!(await this.#withSection(name, (section) => section.isEmpty()))) used.push(name);
    }
    if (used.length === 0) return;
    const message =
      `the cluster already has data in ${used.join(", ")}; nothing was restored. Services and ` +
      "background processes may write as soon as they start, so start only the nodes and a " +
      "gateway, with empty data directories, restore, and then start the rest";
    throw new ClusterError("bad-input", message);
  }

  async #requireRestoring(): Promise<void> {
    if (await this.#data.coordination.get(RESTORE_MARKER, CALL)) return;
    throw new ClusterError("bad-input", "no restore is in progress in this cluster");
  }

  /** Adds the section's name to its errors, which come from several packages. */
  async #withSection<T>(name: string, call: (section: Section) => Promise<T>): Promise<T> {
    const found = (await this.#data.sections()).find((each) => each.name === name);
    if (!found) throw new ClusterError("invalid-option", `the cluster has no section ${name}`);
    try {
      return await call(found.section);
    } catch (cause) {
      if (isProgrammingError(cause)) throw cause;
      throw new ClusterError("not-ready", `${name}: ${messageOf(cause)}`, { cause });
    }
  }
}

/** Fixes the instant of a section. Returns a function that fetches its name and position. */
async function markSection(
  { name, section, mark }: NamedSection,
  revision: number,
): Promise<() => Promise<readonly [string, Cut["sections"][string]]>> {
  const result = await (
    mark ? mark() : section.capture(revision).then((position) => ({ position }))
  ).catch(failureOf);
  if (typeof result !== "function") return async () => [name, result];
  const wrap = (position: unknown) => (position === undefined ? LOST : { position });
  return async () => [name, await result().then(wrap, failureOf)];
}

function failureOf(error: unknown): { failure: string } {
  if (isProgrammingError(error)) throw error;
  return { failure: messageOf(error) };
}
