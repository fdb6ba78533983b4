import type { File } from "./file-system.ts";

const CHUNK_BYTES = 262_144;

/** Reads a file from its start. The caller may keep the chunks, and closes the file. */
export async function* readChunks(file: Pick<File, "read">): AsyncGenerator<Uint8Array> {
  const buffer = new Uint8Array(CHUNK_BYTES);
  for (let at = 0, bytes; (bytes = await file.read(buffer, at)) > 0; at += bytes) {
    yield buffer.slice(0, bytes);
  }
}
