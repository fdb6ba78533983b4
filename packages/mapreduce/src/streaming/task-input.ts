/**
 * Reads a mapper's records. Hadoop's line reader knows nothing about encodings, headers or quoted
 * newlines, so the job's own input parses the bytes wherever it can get them:
 *
 * - A local file is opened by the task, which reads its split and discards Hadoop's lines.
 * - A remote file is rebuilt from Hadoop's lines; see `remote-file.ts`.
 * - In a shell pipeline, standard input is the file.
 */
import { statSync } from "node:fs";
import type { Readable } from "node:stream";
import { finished } from "node:stream/promises";
import type { Input, ReadOptions, RecordBatch } from "../input/input.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { type JobConf, parseHadoopPath } from "./job-conf.ts";
import { configuredColumns, readPartialFile, withColumns } from "./partial-file.ts";
import { isDecompressedByHadoop, readRemoteFile } from "./remote-file.ts";
import { localSourcePaths } from "./sources.ts";

/** The input of one mapper. */
export interface TaskInput {
  readonly input: Input;
  /** The index of the input among the job's sources. */
  readonly source: number;
  readonly conf: JobConf;
  readonly stdin: Readable;
  readonly options: ReadOptions;
}

/** A local file is cut into pieces of at most this size, and each task reads those in its split. */
const MAX_PIECE_BYTES = 16 * 2 ** 20;
/** Gives every task some work when Hadoop splits a small file. */
const MIN_PIECES = 8;

/** @throws {MapReduceError} `invalid-job` unless the input reads files. */
export function checkReadsFiles(input: Input): void {
  if (input.at) return;
  throw new MapReduceError(
    "invalid-job",
    "a custom input cannot run on Hadoop Streaming, which only provides files; " +
      "export the records to files and read them with textLines, jsonLines or csvFiles",
  );
}

/** Returns the mapper's records, and the name of their file for `record.place`. */
export function openTaskInput(task: TaskInput): {
  readonly file: string;
  readonly batches: AsyncIterable<RecordBatch>;
} {
  const { input, conf } = task;
  checkReadsFiles(input);
  const file = conf.inputFile;
  const format = conf.get("mapred.input.format.class");
  if (format !== undefined && !format.endsWith(".TextInputFormat")) {
    return { file, batches: readOtherFormat(task, format) };
  }
  const { scheme, path } = parseHadoopPath(file);
  const size = scheme === "file" ? statSync(path, { throwIfNoEntry: false })?.size : undefined;
  // Quorate decompresses gzip and zstd itself, and leaves the other codecs to Hadoop.
  const isReadable = !isDecompressedByHadoop(path) || /\.(gz|zst)$/.test(path);
  if (size !== undefined && isReadable && conf.inputLength !== undefined) {
    return { file: path, batches: withColumns(readLocalFile(task, path, size), task) };
  }
  const isRemote = conf.isStreamingChild || (scheme !== undefined && scheme !== "file");
  return { file, batches: isRemote ? readRemoteFile(task) : readPipe(task) };
}

async function* readLocalFile(
  { input, source, conf, stdin, options }: TaskInput,
  path: string,
  size: number,
): AsyncIterable<RecordBatch> {
  // Hadoop fails a task that does not read all of its input.
  const drained = finished(stdin.resume(), { writable: false }).catch(() => undefined);
  const start = conf.inputStart ?? 0;
  const end = start + conf.inputLength!;
  const file = input.at!([path]);
  // Every task of the file computes the same pieces, so each piece starts in exactly one split.
  const splitBytes = Math.min(MAX_PIECE_BYTES, Math.ceil((size + 1) / MIN_PIECES));
  const tablePaths = localSourcePaths(source, conf);
  const pieces = await file.splits({ splitBytes, ...(tablePaths.length > 0 && { tablePaths }) });
  for (const piece of pieces) {
    if (piece.start >= start && (piece.start < end || end >= size)) {
      yield* file.read(piece, options);
    }
  }
  await drained;
}

function readPipe(task: TaskInput): AsyncIterable<RecordBatch> {
  const { input, conf, stdin, options } = task;
  const isPartial =
    conf.inputStart === undefined ? configuredColumns(task) !== undefined : conf.inputStart > 0;
  if (isPartial && input.lines) return readPartialFile(task);
  const split = { file: input.lines ? conf.inputFile : "-", start: 0, end: null };
  return withColumns(input.read(split, { ...options, stream: stdin }), task);
}

/** Reads the lines of an `-inputformat` that the user chose, such as a sequence file's records. */
function readOtherFormat(task: TaskInput, format: string): AsyncIterable<RecordBatch> {
  const { lines, csv } = task.input;
  if (lines && !csv?.header) return readPartialFile(task);
  throw new MapReduceError(
    "invalid-job",
    `-inputformat ${format} works only with UTF-8 lines that have no header; remove the argument`,
  );
}
