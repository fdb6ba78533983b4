import { once } from "node:events";
import { createReadStream, createWriteStream, type WriteStream } from "node:fs";
import { mkdir, mkdtemp, readdir, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface, type Interface } from "node:readline";
import { finished, pipeline as pipeStreams } from "node:stream/promises";
import type { Sample } from "@quorate/bench";
import { filesSink, filesSource, textLines } from "../../src/files.ts";
import { createPipeline, fileCheckpoints, runPipeline } from "../../src/index.ts";

/** A line has 100 bytes, including the line feed. */
const LINE_CHARACTERS = 99;
const FILES = 4;
const CHECKPOINT_MS = 1_000;

/** Copies lines from the files of one directory to files in another. */
export class LinesWork {
  readonly #directory: string;
  readonly #bytes: number;
  #runs = 0;

  private constructor(directory: string, bytes: number) {
    this.#directory = directory;
    this.#bytes = bytes;
  }

  static async create(lines: number): Promise<LinesWork> {
    const directory = await mkdtemp(join(tmpdir(), "quorate-stream-lines-"));
    await mkdir(join(directory, "in"));
    for (let file = 0; file < FILES; file++) {
      const texts = Array.from({ length: lines / FILES }, (_, at) => {
        return (
          `{"file":${file},"line":${at},"text":"`.padEnd(LINE_CHARACTERS - 2, "abcdefghij") + '"}'
        );
      });
      await writeFile(join(directory, "in", `${file}.jsonl`), `${texts.join("\n")}\n`);
    }
    return new LinesWork(directory, lines * (LINE_CHARACTERS + 1));
  }

  close(): Promise<void> {
    return rm(this.#directory, { recursive: true });
  }

  copyWithPipeline(): Promise<Sample> {
    return this.#measure(async (out) => {
      const pipeline = createPipeline();
      pipeline
        .from(filesSource({ directory: join(this.#directory, "in"), format: textLines() }))
        .to(filesSink<string>({ directory: out, encode: (line) => line }), "out");
      await runPipeline(pipeline, {
        checkpoints: fileCheckpoints({ directory: `${out}-checkpoints` }),
        checkpointIntervalMs: CHECKPOINT_MS,
      }).done;
    });
  }

  /** Follows the Node.js documentation, and pauses reading on backpressure. */
  copyWithForAwait(): Promise<Sample> {
    return this.#measure((out) =>
      this.#copyEachFile(out, async (lines, writer) => {
        for await (const line of lines) {
          if (!writer.write(`${line}\n`)) await once(writer, "drain");
        }
      }),
    );
  }

  copyWithEvents(): Promise<Sample> {
    return this.#measure((out) =>
      this.#copyEachFile(out, async (lines, writer) => {
        lines.on("line", (line) => {
          if (!writer.write(`${line}\n`)) lines.pause();
        });
        writer.on("drain", () => lines.resume());
        await once(lines, "close");
      }),
    );
  }

  /** Copies bytes without splitting lines, to measure the cost of the I/O alone. */
  async copyBytes(): Promise<number> {
    const { value } = await this.#measure(async (out) => {
      for (const [from, to] of this.#pathPairs(out)) {
        await pipeStreams(createReadStream(from), createWriteStream(to));
      }
    });
    return value;
  }

  async #copyEachFile(
    out: string,
    copy: (lines: Interface, writer: WriteStream) => Promise<void>,
  ): Promise<void> {
    for (const [from, to] of this.#pathPairs(out)) {
      const writer = createWriteStream(to);
      await copy(createInterface({ input: createReadStream(from) }), writer);
      writer.end();
      await finished(writer);
    }
  }

  #pathPairs(out: string): readonly (readonly [string, string])[] {
    return Array.from({ length: FILES }, (_, file) => {
      return [join(this.#directory, "in", `${file}.jsonl`), join(out, `${file}.jsonl`)] as const;
    });
  }

  /** Returns megabytes per second of CPU time, after checking that all bytes were written. */
  async #measure(work: (out: string) => Promise<void>): Promise<Sample> {
    const out = join(this.#directory, `out-${this.#runs++}`);
    await mkdir(out);
    const before = process.cpuUsage();
    await work(out);
    const { user, system } = process.cpuUsage(before);
    let bytes = 0;
    for (const name of await readdir(out)) bytes += (await stat(join(out, name))).size;
    if (bytes !== this.#bytes) throw new Error(`wrote ${bytes} of ${this.#bytes} bytes`);
    await rm(out, { recursive: true });
    return { value: this.#bytes / (user + system) };
  }
}
