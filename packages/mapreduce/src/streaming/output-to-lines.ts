import type { ByteSink } from "../codec/bytes.ts";
import type { Disk, DiskWriter } from "../disk/disk.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import type { Output, RecordWriter } from "../output/output.ts";
import type { JobConf } from "./job-conf.ts";

const LINE_FEED = 0x0a;
const RETURN = 0x0d;

/**
 * Opens an output that writes to standard output instead of a file. Hadoop stores those lines.
 *
 * @throws {MapReduceError} `invalid-job`, now or from the writer, if the output is not a single
 *   file of lines.
 */
export function outputToLines<R>(
  output: Output<R>,
  { partition, isStreamingChild }: Pick<JobConf, "partition" | "isStreamingChild">,
  lines: ByteSink,
): RecordWriter<R> {
  const disk = new LinesDisk(lines, isStreamingChild);
  return output.open({ disk, folder: "", part: partition });
}

/** A disk with a single, write-only file, whose bytes go to a sink. */
class LinesDisk implements Disk {
  readonly #lines: ByteSink;
  /** Whether to reject bytes that Hadoop's line reader would change. */
  readonly #checksLineEnds: boolean;
  #isCreated = false;

  constructor(lines: ByteSink, checksLineEnds: boolean) {
    this.#lines = lines;
    this.#checksLineEnds = checksLineEnds;
  }

  create(path: string): DiskWriter {
    if (path.endsWith(".gz")) {
      reject(
        "is compressed; remove the gzip option, and set " +
          "-D mapreduce.output.fileoutputformat.compress=true",
      );
    }
    if (this.#isCreated) reject("has more than one file per task");
    this.#isCreated = true;
    let lastByte = LINE_FEED;
    return {
      append: (bytes) => {
        if (this.#checksLineEnds && bytes.includes(RETURN)) {
          reject("contains a CR, which Hadoop would replace with LF; use jsonLinesFiles()");
        }
        lastByte = bytes.at(-1) ?? lastByte;
        this.#lines.append(bytes, 0, bytes.length);
      },
      sync: () => undefined,
      close: () => {
        if (!this.#checksLineEnds || lastByte === LINE_FEED) return;
        reject("does not end with LF, which Hadoop would append; write lines of text");
      },
    };
  }

  makeDirectory(): void {
    reject("creates directories; use textFiles(), jsonLinesFiles() or csvOutput()");
  }

  open(): never {
    return reject("reads its files back");
  }

  rename(): void {
    reject("renames files");
  }

  list(): never {
    return reject("lists its files");
  }

  remove(): void {}

  exists(): boolean {
    return false;
  }

  isDirectory(): boolean {
    return false;
  }

  syncDirectory(): void {}
}

function reject(reason: string): never {
  const message = `the job cannot run on Hadoop Streaming: its output ${reason}`;
  throw new MapReduceError("invalid-job", message);
}
