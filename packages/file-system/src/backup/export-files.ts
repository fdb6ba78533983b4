import { type Entry, pathOf, type Piece } from "../core/entries.ts";
import { DfsError } from "../dfs-error.ts";
import { DirectoryTree } from "./directory-tree.ts";
import type { EntryChange, NamespaceHistory } from "./namespace-history.ts";
import type { FilesPosition, PartRecord } from "./part-format.ts";

export interface ExportSource {
  readonly history: NamespaceHistory;
  /** Reads the bytes of a piece from the storage nodes. */
  readonly read: (piece: Piece) => AsyncIterable<Uint8Array>;
}

/** A piece that is stored in blocks, and the entry that refers to it. */
interface StoredPiece {
  readonly key: string;
  readonly revision: number;
  readonly piece: Extract<Piece, { readonly upload: string }>;
}

/**
 * Exports every entry at `position`. With `since`, it omits the contents of the files that have not
 * changed after that position, which needs no history.
 */
export async function* exportListing(
  source: ExportSource,
  position: FilesPosition,
  since: FilesPosition | undefined,
): AsyncGenerator<PartRecord> {
  yield { type: "header", position, since, listsAll: true };
  const tree = new DirectoryTree();
  const pieces: StoredPiece[] = [];
  // Entries come first, because compaction can remove their revision while contents are copied.
  for await (const { key, entry, revision } of source.history.entriesAt(position.revision)) {
    yield { type: "entry", key, entry };
    tree.add(key, entry);
    if (revision > (since?.revision ?? 0)) pieces.push(...storedPieces(key, entry, revision));
  }
  const live = pieces.filter(({ key }) => tree.namesOf(key) !== undefined);
  yield* exportContents(source, live, () => Promise.resolve(tree));
}

/** Exports the changed entries, and the contents that no file had at `since`. */
export async function* exportChanges(
  source: ExportSource,
  position: FilesPosition,
  since: FilesPosition,
  changes: readonly EntryChange[],
): AsyncGenerator<PartRecord> {
  yield { type: "header", position, since, listsAll: false };
  // An upload that moves to another entry changes its old entry too, so it is among these. Pieces
  // never grow, so the earlier part has all the bytes that are still needed.
  const exported = new Set(
    changes.flatMap(({ before }) => before?.pieces.map(({ upload }) => upload) ?? []),
  );
  for (const { key, after } of changes) {
    yield after ? { type: "entry", key, entry: after } : { type: "removal", key };
  }
  const added = changes
    .flatMap(({ key, after, revision }) => (after ? storedPieces(key, after, revision) : []))
    .filter(({ piece }) => !exported.has(piece.upload));
  yield* exportContents(source, added, async () => {
    const tree = new DirectoryTree();
    for await (const { key, entry } of source.history.entriesAt(position.revision)) {
      tree.add(key, entry);
    }
    return tree;
  });
}

/** @param loadTree Returns the directories at the exported revision. Called if a read fails. */
async function* exportContents(
  source: ExportSource,
  pieces: readonly StoredPiece[],
  loadTree: () => Promise<DirectoryTree>,
): AsyncGenerator<PartRecord> {
  let tree: DirectoryTree | undefined;
  // Recently changed files are the most likely to be replaced and garbage-collected soon.
  for (const { key, piece } of pieces.toSorted((a, b) => b.revision - a.revision)) {
    yield { type: "upload", upload: piece.upload };
    try {
      for await (const bytes of source.read(piece)) yield { type: "bytes", bytes };
    } catch (cause) {
      if (!(cause instanceof DfsError)) throw cause;
      tree ??= await loadTree();
      const names = tree.namesOf(key);
      // Contents may be omitted only if the file had no path at the exported revision.
      if (!names) continue;
      const advice = cause.code === "not-found" ? "; retry the backup, or raise graceMs" : "";
      const message = `cannot back up ${JSON.stringify(pathOf(names))}: ${cause.message}${advice}`;
      throw new DfsError(cause.code, message, { cause });
    }
  }
}

function storedPieces(key: string, { pieces }: Entry, revision: number): StoredPiece[] {
  return pieces.flatMap((piece) => (piece.upload === undefined ? [] : [{ key, revision, piece }]));
}
