import { ReplicationError } from "@quorate/replication";
import { ConfiguredLog, type Entry, storedEntry } from "@quorate/replication/internal";
import { openWal, type Wal, type WalDependencies, WalError, type WalOptions } from "@quorate/wal";
import { decodeMarker, type Marker } from "./marker.ts";

/**
 * Maps entries to records of the write-ahead log: entry `index + n` is record `at + n`. Record `at`
 * itself is the marker that starts the run, or the base entry of a compacted log.
 */
export interface Run {
  readonly at: number;
  readonly index: number;
}

/** The contents of a write-ahead log. */
export interface Replayed {
  /** The last marker. Undefined if the log is empty. */
  readonly marker: Marker | undefined;
  readonly log: ConfiguredLog;
  /** A later run replaces the earlier ones from its index on. */
  readonly runs: readonly Run[];
}

/**
 * Opens or creates a node's write-ahead log, and reads all of it.
 *
 * @throws {ReplicationError} `damaged`.
 */
export async function openAndReplay(
  options: WalOptions,
  dependencies: WalDependencies,
  open: typeof openWal = openWal,
): Promise<Replayed & { readonly wal: Wal }> {
  let wal: Wal | undefined;
  try {
    wal = await open(options, dependencies);
    return { wal, ...(await replay(wal)) };
  } catch (error) {
    await wal?.close();
    const isDamaged = error instanceof WalError && error.code === "damaged";
    throw isDamaged ? new ReplicationError("damaged", error.message, { cause: error }) : error;
  }
}

async function replay(wal: Wal): Promise<Replayed> {
  const runs: Run[] = [];
  const unnumbered: Entry[] = [];
  let log = new ConfiguredLog();
  let marker: Marker | undefined;
  for await (const { index: at, record } of wal.read(wal.firstIndex)) {
    const next = decodeMarker(record);
    if (!next) {
      if (marker) log.append(storedEntry(at, record));
      else unnumbered.push(storedEntry(at, record));
      continue;
    }
    // After a compaction, entries can precede the first marker, whose `previousIndex` numbers them.
    // The first of them is the log's base, which was retained only for its epoch.
    const [base] = marker ? [] : unnumbered;
    if (base) {
      const index = next.previousIndex - unnumbered.length + 1;
      log = new ConfiguredLog({ index, term: base.term }, unnumbered.slice(1));
      runs.push({ at: wal.firstIndex, index });
    }
    marker = next;
    if (!log.has(next.after)) log.resetTo(next.after);
    else if (next.after.index < log.lastIndex) log.truncateAfter(next.after.index);
    runs.push({ at, index: next.after.index });
  }
  if (marker || unnumbered.length === 0) return { marker, log, runs };
  throw new ReplicationError("damaged", "the log has entries, but no marker with their epochs");
}
