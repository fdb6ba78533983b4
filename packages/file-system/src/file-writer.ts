import { isDeepStrictEqual } from "node:util";
import {
  type Attributes,
  cut,
  type Entry,
  lengthOf,
  type Piece,
  worthMerging,
} from "./core/entries.ts";
import { DfsError, requireWhole } from "./dfs-error.ts";
import { alreadyExists, fileAt, type Found, type Names, requireWay } from "./names.ts";
import type { NodeCalls } from "./node-calls.ts";
import { readPieces } from "./open-file.ts";
import type { Store } from "./store.ts";
import { Upload } from "./upload.ts";

/** Text is written as UTF-8. Streams of Node and of the web are iterables. */
export type Content =
  | string
  | Uint8Array
  | Iterable<string | Uint8Array>
  | AsyncIterable<string | Uint8Array>;

export interface Layout {
  /** Of each block, on different nodes; 1 to 16. @default 3 */
  readonly copies?: number;
  /** 1 KiB to 1 GiB. @default 64 MiB */
  readonly blockBytes?: number;
}

export interface WriteOptions
  extends Layout, Partial<Pick<Attributes, "owner" | "group" | "mode">> {
  /** Whether it takes the place of a file that is there. If not, one of several who write at once succeeds. @default true */
  readonly overwrite?: boolean;
  /** Whether the folders above it are made. @default true */
  readonly makeFolders?: boolean;
}

/** A write that has begun. */
export interface Writing {
  readonly upload: Upload;
  /** Has what was uploaded appear. */
  readonly publish: () => Promise<void>;
}

const MAX_OWNER_LENGTH = 255;

export function validatedLayout({
  copies = 3,
  blockBytes = 64 * 2 ** 20,
}: Layout): Required<Layout> {
  requireWhole("copies", copies, 1, 16);
  requireWhole("blockBytes", blockBytes, 2 ** 10, 2 ** 30);
  return { copies, blockBytes };
}

/** The entry with those that are given. */
export function withAttributes(entry: Entry, given: Partial<Attributes>): Entry {
  const {
    owner = entry.owner,
    group = entry.group,
    mode = entry.mode,
    modifiedAtMs = entry.modifiedAtMs,
    accessedAtMs = entry.accessedAtMs,
  } = given;
  requireWhole("mode", mode, 0, 0o1777);
  requireWhole("modifiedAtMs", given.modifiedAtMs ?? 0, 0);
  requireWhole("accessedAtMs", given.accessedAtMs ?? 0, 0);
  if (
    ![owner, group].every((name) => typeof name === "string" && name.length <= MAX_OWNER_LENGTH)
  ) {
    throw new DfsError(
      "invalid-option",
      `an owner or group is a name of up to ${MAX_OWNER_LENGTH} characters`,
    );
  }
  return { ...entry, owner, group, mode, modifiedAtMs, accessedAtMs };
}

/** If the content throws, nothing appears. */
export async function complete({ upload, publish }: Writing, content: Content): Promise<void> {
  const parts = typeof content === "string" || content instanceof Uint8Array ? [content] : content;
  try {
    for await (const part of parts) await upload.write(part);
    await publish();
  } finally {
    upload.release();
  }
}

/** All that changes what a file has. */
export class FileWriter {
  readonly #store: Store;
  readonly #names: Names;
  readonly #calls: NodeCalls;

  constructor(store: Store, names: Names, calls: NodeCalls) {
    this.#store = store;
    this.#names = names;
    this.#calls = calls;
  }

  /** Refuses at once what it would refuse at the end. */
  async create(path: string, options: WriteOptions): Promise<Writing> {
    const names = this.#names;
    const { overwrite = true, makeFolders = true } = options;
    const empty = withAttributes(
      { ...names.newFolder({ mode: 0o644 }), kind: "file", ...validatedLayout(options) },
      options,
    );
    const requireRoom = (found: Found): void => {
      requireWay(found, makeFolders);
      if (found.entry && fileAt(found) && !overwrite) throw alreadyExists(found);
    };
    const before = await names.find(path);
    requireRoom(before);
    const upload = new Upload(this.#store, this.#calls, empty);
    const publish = async (): Promise<void> => {
      const file = this.modified(
        { ...empty, accessedAtMs: empty.modifiedAtMs },
        await upload.finish(),
      );
      await names.change(
        [path],
        async ([found], tries) => {
          requireRoom(found);
          const { writes } = await names.free(found, false);
          return upload.endedBy({ writes: [...writes, ...names.put(found, file)] }, tries);
        },
        [before],
      );
    };
    return { upload, publish };
  }

  /** Returns where it has landed. Of several who append at once, each lands whole behind another. */
  async append(path: string, content: Content): Promise<number> {
    let file = fileAt(await this.#names.find(path));
    let offset = 0;
    await this.#change(path, file, content, (before, added) => {
      offset = lengthOf(before.pieces);
      return { file: (file = this.modified(before, [...before.pieces, ...added])) };
    });
    // The append is done, whatever becomes of this; the next one tries again.
    await this.#merge(path, file).catch(() => {});
    return offset;
  }

  modified(file: Entry, pieces: readonly Piece[]): Entry {
    return { ...file, pieces, modifiedAtMs: Math.floor(this.#store.world.clock.wallTime()) };
  }

  async #merge(path: string, file: Entry): Promise<void> {
    const replaced = worthMerging(file);
    if (replaced.length === 0) return;
    const first = file.pieces.length - replaced.length;
    await this.#change(path, file, readPieces(this.#calls, replaced), (now, merged) => {
      if (!isDeepStrictEqual(now.pieces.slice(first, file.pieces.length), replaced))
        throw new Error("somebody else was faster");
      return {
        file: { ...now, pieces: now.pieces.toSpliced(first, replaced.length, ...merged) },
        replaced,
      };
    });
  }

  /** Uploads the content, and has `place` put it into the file as that is then. */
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
      await this.#names.change([path], ([found], tries) => {
        const { file, replaced = [] } = place(fileAt(found), added);
        const freed = this.#store.discard({ unused: cut(replaced, 0).unused });
        return upload.endedBy({ writes: [...this.#names.put(found, file), ...freed] }, tries);
      });
    };
    return complete({ upload, publish }, content);
  }
}
