import { is } from "@quorate/runtime/options/internal";
import type { ByteSource } from "./byte-source.ts";
import { type CutOptions, type RecordBatch, RecordCutter } from "./record-cutter.ts";
import { validate } from "./records-error.ts";

export interface BatchOptions extends CutOptions {
  /** Bytes requested per read. @default 1 MiB */
  readonly chunkBytes?: number;
  /** Called before each read. Throw from it to abort. */
  readonly onChunk?: () => void;
}

/** Yields batches of records, each valid until the next. Closes the source afterwards. *
 */
export async function* readBatches(
  source: ByteSource,
  options: BatchOptions,
): AsyncGenerator<RecordBatch> {
  const { chunkBytes = 1_024 * 1_024, onChunk } = options;
  try {
    validate.argument("chunkBytes", chunkBytes, is.integer({ min: 1 }));
    const cutter = new RecordCutter(options);
    for (;;) {
      onChunk?.();
      const read = source.read(cutter.room(chunkBytes));
      const count = typeof read === "number" ? read : await read;
      if (count === 0) break;
      cutter.filled(count);
      for (let batch = cutter.cut(); batch.count > 0; batch = cutter.cut()) yield batch;
    }
    const last = cutter.last();
    if (last.count > 0) yield last;
  } finally {
    source.close();
  }
}
