import type { Entry } from "../core/entries.ts";
import { DfsError } from "../dfs-error.ts";
import { DirectoryTree } from "./directory-tree.ts";
import { type Header, parseKey, type PartRecord, readPart, ROOT_KEY } from "./part-format.ts";

/** Opens a part. It can be called more than once. */
export type PartOpener = () => AsyncIterable<Uint8Array>;

/** A file or directory to restore, without its contents. */
export interface PlannedEntry extends Omit<Entry, "pieces"> {
  readonly parentId: string;
  readonly name: string;
  /** The index of the part that has its final version. */
  readonly part: number;
  readonly pieces: readonly { readonly length: number; readonly upload: string | undefined }[];
}

/** The piece of a file that an upload's contents belong to. */
export interface PlannedUpload {
  readonly file: PlannedEntry;
  readonly pieceIndex: number;
  readonly length: number;
  /** The index of a part that has the contents. */
  readonly part: number;
}

/** The namespace at the end of a chain of parts. It excludes entries that have no path. */
export interface RestorePlan {
  readonly root: PlannedEntry | undefined;
  /** Directories other than the root, one array per depth, the shallowest first. */
  readonly levels: readonly (readonly PlannedEntry[])[];
  /** Files by key. */
  readonly files: ReadonlyMap<string, PlannedEntry>;
  readonly uploads: ReadonlyMap<string, PlannedUpload>;
}

/**
 * Reads all parts to their end, and checks that they form a chain that has the contents of every
 * file. It holds names and attributes in memory, but no contents.
 *
 * @throws {DfsError} `damaged`. Also the errors of `readRecords`.
 */
export async function planRestore(parts: readonly PartOpener[]): Promise<RestorePlan> {
  const replay = new Replay();
  for (const [part, open] of parts.entries()) {
    let isFirst = true;
    for await (const record of readPart(open())) {
      if (isFirst !== (record.type === "header")) throw unusable(`part ${part + 1} is malformed`);
      isFirst = false;
      replay.apply(record, part);
    }
    if (isFirst) throw unusable(`part ${part + 1} has no records`);
  }
  return replay.plan();
}

interface Contents {
  readonly part: number;
  length: number;
}

class Replay {
  readonly #entries = new Map<string, PlannedEntry>();
  /** The exports of each upload. There are several if a listing exported a changed file again. */
  readonly #contents = new Map<string, Contents[]>();
  #current: Contents | undefined;
  #header: Header | undefined;

  apply(record: PartRecord, part: number): void {
    switch (record.type) {
      case "header":
        checkOrder(this.#header, record, part);
        this.#header = record;
        this.#current = undefined;
        if (record.listsAll) this.#entries.clear();
        return;
      case "entry": {
        const pieces = record.entry.pieces.map(({ length, upload }) => ({ length, upload }));
        this.#entries.set(record.key, { ...record.entry, ...parseKey(record.key), part, pieces });
        return;
      }
      case "removal":
        this.#entries.delete(record.key);
        return;
      case "upload": {
        const earlier = this.#contents.get(record.upload) ?? [];
        this.#current = { part, length: 0 };
        this.#contents.set(record.upload, [...earlier, this.#current]);
        return;
      }
      case "bytes":
        if (!this.#current) throw unusable(`part ${part + 1} is malformed`);
        this.#current.length += record.bytes.length;
    }
  }

  plan(): RestorePlan {
    const tree = new DirectoryTree();
    for (const [key, entry] of this.#entries) tree.add(key, entry);
    const levels: PlannedEntry[][] = [];
    const files = new Map<string, PlannedEntry>();
    for (const [key, entry] of this.#entries) {
      const depth = tree.namesOf(key)?.length;
      if (depth === undefined) continue;
      if (entry.kind === "file") files.set(key, entry);
      else (levels[depth - 1] ??= []).push(entry);
    }
    return {
      root: this.#entries.get(ROOT_KEY),
      levels,
      files,
      uploads: this.#locateContents(files.values()),
    };
  }

  #locateContents(files: Iterable<PlannedEntry>): Map<string, PlannedUpload> {
    const uploads = new Map<string, PlannedUpload>();
    for (const file of files) {
      for (const [pieceIndex, { upload, length }] of file.pieces.entries()) {
        if (upload === undefined) continue;
        const found = this.#contents.get(upload)?.find((contents) => contents.length >= length);
        // An upload that is in two files means that the part with its move is missing.
        if (!found || uploads.has(upload)) {
          throw unusable(`a part with the file ${JSON.stringify(file.name)} is missing`);
        }
        uploads.set(upload, { file, pieceIndex, length, part: found.part });
      }
    }
    return uploads;
  }
}

/** Gaps between positions are valid, because callers drop the parts in which nothing changed. */
function checkOrder(previous: Header | undefined, { since }: Header, part: number): void {
  if (!previous) {
    if (since) throw unusable("the first part is incremental; a full part must precede it");
    return;
  }
  const { storeId, revision } = previous.position;
  if (since?.storeId !== storeId || since.revision < revision) {
    throw unusable(`part ${part + 1} does not continue part ${part}`);
  }
}

export function unusable(reason: string): DfsError {
  return new DfsError("damaged", `the backup of the files cannot be restored: ${reason}`);
}
