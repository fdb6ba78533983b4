import { randomBytes } from "node:crypto";
import { FRAME_HEADER_BYTES, sealFrame } from "../src/frame.ts";
import type { KeyService } from "../src/index.ts";
import { encodeSlot, SLOT_BYTES } from "../src/key-slots.ts";

/** Builds a file of format version 1. The compatibility tests in `e2e` open recorded ones. */
export async function version1File(keys: KeyService, writes: readonly string[]): Promise<Buffer> {
  const key = randomBytes(32);
  const slot = encodeSlot({ generation: 1, ...(await keys.wrap(key)) });
  let file = Buffer.concat([Buffer.alloc(SLOT_BYTES), slot ?? Buffer.alloc(0)]);
  let position = 0;
  for (const text of writes) {
    const { length } = text;
    const bytes = Buffer.alloc(FRAME_HEADER_BYTES + length);
    const frame = { at: file.length, keyNumber: 0, position, length, durable: 0 };
    sealFrame(bytes, key, { ...frame, kind: "data" }, Buffer.from(text));
    file = Buffer.concat([file, bytes]);
    position += length;
  }
  return file;
}
