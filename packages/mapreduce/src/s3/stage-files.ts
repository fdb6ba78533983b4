import { open, readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import {
  keyOf,
  type S3Bucket,
  startUpload,
  type Upload,
  uploadPart,
} from "@quorate/runtime/s3/internal";
import { concurrently } from "../concurrently.ts";
import { SUCCESS_NAME } from "../result/output-names.ts";
import { MAX_REQUESTS } from "./buckets.ts";
import type { StagedFile } from "./commit.ts";
import { withRunId } from "./object-names.ts";

/** S3 requires 5 MiB of every part but the last, and Cloudflare R2 that those are equal. */
const MIN_PART_BYTES = 8 * 2 ** 20;
const MAX_PARTS = 10_000;
/** Limits memory, because each part in flight is buffered whole. */
const MAX_PARTS_IN_FLIGHT = 8;

export interface Staging {
  readonly bucket: S3Bucket;
  readonly prefix: string;
  /** The run's ID, which becomes part of each object's name. */
  readonly run: string;
  /** Receives each upload as it starts, so that the caller can abort it after a failure. */
  readonly started: Upload[];
}

/**
 * Uploads the files below `directory` as multipart uploads, but does not complete them. They stay
 * invisible until the commit does that.
 */
export async function stageFiles(
  directory: string,
  { bucket, prefix, run, started }: Staging,
): Promise<StagedFile[]> {
  const names = (await filesBelow(directory)).filter((name) => name !== SUCCESS_NAME);
  const files = await concurrently(names, MAX_REQUESTS, async (name) => {
    const path = join(directory, name);
    const { size } = await stat(path);
    const upload = await startUpload(bucket, keyOf(prefix, withRunId(name, run)));
    started.push(upload);
    return { path, size, upload, etags: [] as string[] };
  });
  const parts = files.flatMap((file) => {
    const partBytes = Math.max(MIN_PART_BYTES, Math.ceil(file.size / MAX_PARTS));
    const length = Math.max(1, Math.ceil(file.size / partBytes));
    return Array.from({ length }, (_, index) => ({ ...file, index, partBytes }));
  });
  await concurrently(parts, MAX_PARTS_IN_FLIGHT, async (part) => {
    const { path, size, upload, etags, index, partBytes } = part;
    const start = index * partBytes;
    const bytes = await readPart(path, start, Math.min(partBytes, size - start));
    etags[index] = await uploadPart(bucket, upload, index, bytes);
  });
  return files.map(({ upload, etags }) => ({ ...upload, etags }));
}

/** Returns relative paths, with slashes on every platform. */
async function filesBelow(directory: string): Promise<string[]> {
  const names: string[] = [];
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    if (!entry.isDirectory()) {
      names.push(entry.name);
      continue;
    }
    for (const name of await filesBelow(join(directory, entry.name)))
      names.push(`${entry.name}/${name}`);
  }
  return names;
}

async function readPart(path: string, start: number, length: number): Promise<Uint8Array> {
  const bytes = Buffer.allocUnsafeSlow(length);
  await using file = await open(path);
  for (let at = 0; at < length;) {
    const { bytesRead } = await file.read(bytes, at, length - at, start + at);
    if (bytesRead === 0) throw new Error(`${path} was truncated while it was being uploaded`);
    at += bytesRead;
  }
  return bytes;
}
