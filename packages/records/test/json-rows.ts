import { JsonFields } from "../src/json/json-fields.ts";

export function batchOf(texts) {
  const pieces = texts.map((text) => Buffer.from(text));
  const starts = [];
  const ends = [];
  let at = 0;
  for (const { length } of pieces) {
    starts.push(at);
    ends.push(at + length);
    at += length + 1;
  }
  const bytes = Buffer.concat(pieces.flatMap((piece) => [piece, Buffer.from("\n")]));
  return {
    bytes,
    starts: Uint32Array.from(starts),
    ends: Uint32Array.from(ends),
    count: texts.length,
  };
}

/** Returns the row or the error code of each JSON text. */
export function rowsOf(fields, texts, options) {
  const reader = new JsonFields(fields, options);
  reader.use(batchOf(texts));
  return texts.map((_, index) => {
    try {
      return reader.row(index);
    } catch (error) {
      return error.code;
    }
  });
}
