import { PassThrough, Readable } from "node:stream";
import type { Job } from "../../src/job/job.ts";
import type { streamingMap } from "../../src/streaming/index.ts";

export interface PartResult {
  readonly code: number;
  readonly out: Buffer;
  readonly error: string;
}

/** Runs one role of a job in this process. */
export async function runPart(
  part: typeof streamingMap,
  job: Job,
  stdin: string | Buffer,
  env: Record<string, string> = {},
): Promise<PartResult> {
  const [stdout, stderr] = [new PassThrough(), new PassThrough()];
  const collected = [stdout, stderr].map((stream) => stream.toArray());
  // A pipe may deliver small chunks.
  const bytes = Buffer.from(stdin);
  const pieces = Array.from({ length: Math.ceil(bytes.length / 1_000) }, (_, index) =>
    bytes.subarray(index * 1_000, (index + 1) * 1_000),
  );
  const code = await part(job, Readable.from(pieces), stdout, stderr, env);
  stdout.end();
  stderr.end();
  const [out, error] = await Promise.all(collected);
  return { code, out: Buffer.concat(out ?? []), error: Buffer.concat(error ?? []).toString() };
}

/** Returns the bytes that Hadoop passes for a whole file when LF is the record delimiter. */
export function viaHadoop(file: Buffer): Buffer {
  const bytes = file.toString("latin1").replace(/^\xef\xbb\xbf/, "");
  return Buffer.from(bytes === "" || bytes.endsWith("\n") ? bytes : `${bytes}\n`, "latin1");
}
