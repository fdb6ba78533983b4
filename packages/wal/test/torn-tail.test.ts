import { MemoryFileSystem } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { BATCH_HEADER_BYTES, writeBatchHeader } from "../src/batch-header.ts";
import { inspectTail } from "../src/torn-tail.ts";

it.each([-48, -8, 0, 8, 2 ** 20 + 8])(
  "finds a later batch that starts %i bytes from the end of the first read",
  async (distance) => {
    const file = await new MemoryFileSystem().open("/segment", { create: "new" });
    const header = new Uint8Array(BATCH_HEADER_BYTES);
    const fields = { previousCrc: 0, bodyCrc: 0, recordCount: 0, bodyBytes: 0, retainFrom: 1 };
    writeBatchHeader(header, { ...fields, number: 2, firstIndex: 1 }, 7);
    const laterBatchAt = 64 + 2 ** 20 + distance;
    await file.write(header, laterBatchAt);
    expect(await inspectTail(file, 64, 1, 7)).toMatchObject({ laterBatchAt });
  },
);
