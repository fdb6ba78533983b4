import type { FrozenRows, RowUser } from "../core/state/frozen-rows.ts";
import { joinChunks } from "../core/state/group-chunks.ts";
import type { Key } from "../core/state/key-groups.ts";
import type { KeyedRows } from "../core/state/keyed-rows.ts";
import { encodedRow, PIECE_BYTES } from "../core/state/layer-encoding.ts";
import type { StateCodec } from "../core/state/layer.ts";
import type { Row } from "../core/state/row.ts";
import type { PagedLayer } from "../core/state/row-store.ts";
import { chunkOf, encodeRow } from "./row-bytes.ts";
import type { FrozenPage, RowFile } from "./row-file.ts";

export interface PagedRowsLayerOptions<K extends Key> {
  readonly rows: KeyedRows<K>;
  readonly file: RowFile<K>;
  readonly codec: StateCodec;
  /** Most rows of a piece. */
  readonly pieceRows: number;
}

/**
 * What changed up to now: in the file already, or in memory. That goes into the file first, a piece at a
 * time, each row before it is used on; then the layer is what the file has, just as it has it.
 */
export class PagedRowsLayer<K extends Key> implements PagedLayer, RowUser<K> {
  readonly stamp: string;
  readonly #options: PagedRowsLayerOptions<K>;
  readonly #frozen: FrozenRows<K>;
  /** Encoded, and not in the file. */
  readonly #taken: [K, Uint8Array][] = [];
  #takenBytes = 0;

  constructor(options: PagedRowsLayerOptions<K>) {
    this.#options = options;
    this.stamp = options.file.freeze();
    this.#frozen = options.rows.freeze(this);
  }

  use(row: Row<K>): void {
    this.#take(row);
    if (this.#isPiece) this.flush();
  }

  /** What is about to leave memory must be in the file. */
  flush(): void {
    if (this.#taken.length === 0) return;
    this.#options.file.write("frozen", this.#taken);
    this.#taken.length = 0;
    this.#takenBytes = 0;
  }

  *groups(): Generator<undefined, ReadonlyMap<number, Uint8Array>> {
    const { file, rows } = this.#options;
    for (const row of this.#frozen) {
      this.#take(row);
      if (!this.#isPiece) continue;
      this.flush();
      yield;
    }
    rows.thaw();
    this.flush();
    const groups = yield* this.#read();
    file.seal();
    return groups;
  }

  *#read(): Generator<undefined, ReadonlyMap<number, Uint8Array>> {
    const { file, pieceRows } = this.#options;
    const groups = new Map<number, Uint8Array>();
    let group = -1;
    let chunks: Uint8Array[] = [];
    let page: FrozenPage | undefined;
    do {
      page = file.frozenPage(page, pieceRows);
      for (const [of, bytes] of page.rows) {
        if (of !== group && chunks.length > 0) {
          groups.set(group, joinChunks(chunks));
          chunks = [];
        }
        group = of;
        const chunk = chunkOf(bytes);
        if (!chunk) throw file.damaged("has a corrupt row");
        chunks.push(chunk);
      }
      yield;
    } while (page.rows.length === pieceRows);
    if (chunks.length > 0) groups.set(group, joinChunks(chunks));
    return groups;
  }

  get #isPiece(): boolean {
    return this.#taken.length >= this.#options.pieceRows || this.#takenBytes >= PIECE_BYTES;
  }

  #take(row: Row<K>): void {
    const { rows, codec } = this.#options;
    const bytes = encodeRow(encodedRow(row, row.slots), codec, rows);
    this.#taken.push([row.key, bytes]);
    this.#takenBytes += bytes.length;
    this.#frozen.release(row);
  }
}
