import { isDeepStrictEqual } from "node:util";
import { is } from "@quorate/runtime/options/internal";
import { cut, type Entry, lengthOf, type Piece, piecesToMerge } from "./core/entries.ts";
import type { Content, Layout, WriteOptions } from "./file-options.ts";
import { alreadyExists, fileAt, type Found, type Names, requireParent } from "./names.ts";
import type { NodeCalls } from "./node-calls.ts";
import { readPieces } from "./open-file.ts";
import type { Store } from "./store.ts";
import { Upload } from "./upload.ts";

/** A write in progress. */
export interface Writing {
  readonly upload: Upload;
  /** Makes the uploaded data visible in the file. */
  readonly publish: () => Promise<void>;
}

/** Uploads `content` and publishes it. If reading the content throws, nothing is published. */
export async function complete({ upload, publish }: Writing, content: Content): Promise<void> {
  const isOnePart = typeof content === "string" || is.bytes.accepts(content);
  const parts = (isOnePart ? [content] : content) as AsyncIterable<string | Uint8Array>;
  try {
    for await (const part of parts) await upload.write(part);
    await publish();
  } finally {
    upload.release();
  }
}

/** Creates files and appends to them. */
export class FileWriter {
  readonly #store: Store;
  readonly #names: Names;
  readonly #calls: NodeCalls;

  constructor(store: Store, names: Names, calls: NodeCalls) {
    this.#store = store;
    this.#names = names;
    this.#calls = calls;
  }

  /** Starts a write. The path is checked now, to fail early, and again when publishing. */
  async create(path: string, options: WriteOptions & Required<Layout>): Promise<Writing> {
    const names = this.#names;
    const { overwrite = true, makeDirectories = true, ...attributes } = options;
    const empty: Entry = { ...names.newDirectory({ mode: 0o644 }), kind: "file", ...attributes };
    const requireWritable = (found: Found): void => {
      requireParent(found, makeDirectories);
      if (found.entry && fileAt(found) && !overwrite) throw alreadyExists(found);
    };
    const before = await names.find(path);
    requireWritable(before);
    const upload = new Upload(this.#store, this.#calls, empty);
    const publish = async (): Promise<void> => {
      const file = this.modified(
        { ...empty, accessedAtMs: empty.modifiedAtMs },
        await upload.finish(),
      );
      await names.change(
        [path],
        async ([found], attempt) => {
          requireWritable(found);
          const { writes } = await names.free(found, false);
          return upload.publishWith({ writes: [...writes, ...names.put(found, file)] }, attempt);
        },
        [before],
      );
    };
    return { upload, publish };
  }

  /** Returns the offset of the appended data. Concurrent appends are never interleaved. */
  async append(path: string, content: Content): Promise<number> {
    let file = fileAt(await this.#names.find(path));
    let offset = 0;
    await this.#change(path, file, content, (before, added) => {
      offset = lengthOf(before.pieces);
      file = this.modified(before, [...before.pieces, ...added]);
      return { file };
    });
    // The append has already succeeded. If the merge fails, the next append retries it.
    await this.#merge(path, file).catch(() => {});
    return offset;
  }

  modified(file: Entry, pieces: readonly Piece[]): Entry {
    return { ...file, pieces, modifiedAtMs: Math.floor(this.#store.dependencies.clock.wallTime()) };
  }

  async #merge(path: string, file: Entry): Promise<void> {
    const replaced = piecesToMerge(file);
    if (replaced.length === 0) return;
    const first = file.pieces.length - replaced.length;
    await this.#change(path, file, readPieces(this.#calls, replaced), (now, merged) => {
      if (!isDeepStrictEqual(now.pieces.slice(first, file.pieces.length), replaced))
        throw new Error("another client changed the pieces during the merge");
      return {
        file: { ...now, pieces: now.pieces.toSpliced(first, replaced.length, ...merged) },
        replaced,
      };
    });
  }

  /** Uploads `content`, then calls `place` to insert it into the latest version of the file. */
  #change(
    path: string,
    layout: Entry,
    content: Content,
    place: (
      file: Entry,
      added: readonly Piece[],
    ) => { readonly file: Entry; readonly replaced?: readonly Piece[] },
  ): Promise<void> {
    const upload = new Upload(this.#store, this.#calls, layout);
    const publish = async (): Promise<void> => {
      const added = await upload.finish();
      await this.#names.change([path], ([found], attempt) => {
        const { file, replaced = [] } = place(fileAt(found), added);
        const freed = this.#store.discard({ unused: cut(replaced, 0).unused });
        return upload.publishWith({ writes: [...this.#names.put(found, file), ...freed] }, attempt);
      });
    };
    return complete({ upload, publish }, content);
  }
}
