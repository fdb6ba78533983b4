import { filesBackup } from "@quorate/file-system/internal";
import type { KvClient } from "@quorate/kv";
import { createLeaderlessClient } from "@quorate/leaderless-store";
import { leaderlessBackup } from "@quorate/leaderless-store/internal";
import { readRecords, writeRecords } from "@quorate/runtime/backup-records/internal";
import { createHash } from "node:crypto";
import type { KnownNodes } from "../known-nodes.ts";
import type { OptionalParts } from "../optional-parts.ts";
import { QUEUE } from "../part-list.ts";
import type { ConfigClient } from "../shared-config.ts";
import type { Counts, SectionLayout, SectionPart, SectionParts } from "./backup-cluster.ts";

/** Exports and imports one kind of data. Each package that stores data provides one. */
export interface Section {
  /** Descriptions of the data that `import` does not bring back. */
  readonly notIncluded?: readonly string[];
  /** Returns a position: JSON that identifies the current state. */
  capture(coordinationRevision: number): Promise<unknown>;
  /**
   * Exports the state at `position`. With `since`, an earlier position, it may hold only changes.
   */
  export(position: unknown, since?: unknown): Promise<SectionPart>;
  /** Whether `import` would accept the target. */
  isEmpty(): Promise<boolean>;
  import(parts: SectionParts): Promise<Counts>;
}

export interface NamedSection extends SectionLayout {
  readonly section: Section;
  /**
   * Replaces a slow `capture` inside the cut, during which writes wait. It only fixes the instant.
   * The function that it returns is called after the cut, and resolves to the position, or to
   * undefined if that state is no longer available.
   */
  readonly mark?: () => Promise<() => Promise<unknown>>;
  /** Whether it can export an earlier state. Only then is it captured inside the cut. */
  readonly hasHistory: boolean;
}

/** The clients that the sections use. */
export interface SectionClients {
  readonly known: KnownNodes;
  readonly coordination: KvClient;
  readonly config: Pick<ConfigClient, "get" | "replace">;
}

const SETTINGS = "settings";
const TIMEOUT_MS = 20_000;

/** Creates the sections of a cluster that has these parts, in the order of their restore. */
export async function sectionsOf(
  { known, coordination, config }: SectionClients,
  { queue, files, leaderless }: OptionalParts,
): Promise<readonly NamedSection[]> {
  const { transport, ids: nodes } = known;
  const sections = [settingsSection(config)];
  if (queue) {
    const { connectMessageQueue } = await import("@quorate/message-queue");
    const client = connectMessageQueue({ nodes, timeoutMs: TIMEOUT_MS }, { transport });
    const { markQueue, queueBackup } = await import("@quorate/message-queue/backup/internal");
    sections.push({
      name: QUEUE,
      section: queueBackup(client),
      mark: () => markQueue(client),
      hasHistory: true,
      mayLag: false,
      isAlwaysFull: false,
      storesChanges: true,
    });
  }
  if (files) {
    const options = nodes().length === 1 ? { maxCopies: 1 } : {};
    const section = filesBackup(options, { kv: coordination, transport });
    sections.push({ name: "files", section, hasHistory: true, mayLag: true, isAlwaysFull: false });
  }
  for (const name of leaderless ?? []) {
    sections.push({
      name: `leaderless-${name}`,
      section: leaderlessBackup(createLeaderlessClient({ nodes, name }, { transport })),
      hasHistory: false,
      mayLag: true,
      isAlwaysFull: true,
    });
  }
  return sections;
}

/** The position is a hash, because manifests are not encrypted and settings may be secret. */
export function settingsSection(config: SectionClients["config"]): NamedSection {
  const read = async (): Promise<Buffer> => Buffer.from(JSON.stringify(await config.get()));
  const section: Section = {
    capture: async () => hashOf(await read()),
    export: async (position, since) => {
      const settings = await read();
      // The part must match its hash. If newer settings were stored under the old hash and later
      // changed back, the next backup would see no change and keep the wrong ones.
      if (hashOf(settings) !== position)
        throw new Error("they changed during the backup; try again");
      const chunks = writeRecords(SETTINGS, [settings]);
      return { isFull: true, isEmpty: position === since, chunks };
    },
    isEmpty: async () => true,
    import: async (parts) => {
      for (const open of parts.slice(-1)) {
        for await (const record of readRecords(SETTINGS, open())) {
          await config.replace(JSON.parse(Buffer.from(record).toString()));
        }
      }
      return {};
    },
  };
  return { name: SETTINGS, section, hasHistory: false, mayLag: true, isAlwaysFull: false };
}

function hashOf(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}
