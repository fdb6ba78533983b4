import { randomUUID } from "node:crypto";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ByteSink } from "../codec/bytes.ts";
import { systemDisk } from "../disk/system-disk.ts";
import type { ReduceJob } from "../job/job.ts";
import { MistakeWatch } from "../job/mistake-watch.ts";
import type { RecordWriter } from "../output/output.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { GroupSpool } from "../sort/group-spool.ts";
import { reduceFailure } from "../task/task-error.ts";
import { outputToLines } from "./output-to-lines.ts";
import { FieldReader, pairLine } from "./pair-lines.ts";
import { hasPartitionField, PARTITION_BYTES, PartitionField } from "./partition-field.ts";
import { checkShuffleSettings } from "./shuffle-settings.ts";
import { SortedGroups } from "./sorted-groups.ts";
import {
  readPairLines,
  requireReduce,
  type StreamingPart,
  streamingPart,
  type StreamingTask,
} from "./streaming-task.ts";

/**
 * The reducer. Groups the sorted lines of the mapper or combiner by key, and writes the output of
 * the job's reduce function for each group. Fails if the lines are not sorted by their bytes, or
 * belong to another partition.
 */
export const streamingReduce: StreamingPart = streamingPart(async (job, task) => {
  const reducer = new LineReducer(requireReduce(job), task);
  try {
    await reducer.run();
  } finally {
    reducer.close();
  }
});

class LineReducer {
  readonly #job: ReduceJob;
  readonly #task: StreamingTask;
  readonly #writer: RecordWriter<unknown>;
  readonly #write: (record: unknown) => void;
  readonly #fields = new FieldReader();
  readonly #group = new SortedGroups();
  readonly #spool = new GroupSpool(systemDisk, join(tmpdir(), `quorate-reduce-${randomUUID()}`));
  readonly #keyBytes = new ByteSink();
  readonly #partitionField: PartitionField | undefined;
  readonly #watch: MistakeWatch;
  #hasOutput = false;
  #records = 0;

  constructor(job: ReduceJob, task: StreamingTask) {
    const { conf, output } = task;
    checkShuffleSettings(job, conf);
    this.#job = job;
    this.#task = task;
    this.#writer = outputToLines(job.output, conf, output.lines);
    this.#watch = new MistakeWatch(job);
    this.#write = (record, second?: unknown, third?: unknown) => {
      this.#watch.checkWrite(record, second, third);
      this.#hasOutput = true;
      this.#writer.write(record);
    };
    if (hasPartitionField(job)) this.#partitionField = new PartitionField(conf.partitions);
  }

  async run(): Promise<void> {
    const { output, reporter } = this.#task;
    const hasOrder = this.#job.sort !== undefined;
    for await (const { bytes, starts, ends, count } of readPairLines(this.#task)) {
      for (let index = 0; index < count; index++) {
        const start = starts[index]!;
        const end = ends[index]!;
        const line = pairLine(bytes, start, end, hasOrder);
        if (!this.#group.continues(bytes, start, line)) {
          this.#reduceGroup();
          reporter.progress(this.#records);
          this.#group.start(bytes, start, line);
          if (output.isFull) await output.flush();
        }
        this.#spool.add(bytes, line.valueStart, end);
        this.#records++;
      }
    }
    this.#reduceGroup();
    this.#writer.close();
    this.#watch.finishAlone(this.#hasOutput);
  }

  close(): void {
    this.#spool.close();
  }

  #reduceGroup(): void {
    if (!this.#group.isStarted) return;
    const sink = this.#keyBytes;
    sink.length = 0;
    this.#group.readKey(sink);
    const start = this.#keyStart(sink);
    const key = this.#job.key.read(sink.bytes, start, sink.length);
    const values = new SpooledValues(this.#spool, this.#decode);
    try {
      const result = this.#job.reduce(
        key,
        this.#watch.valuesOf(values),
        this.#write,
        this.#task.context,
      );
      this.#watch.finishCall(result);
    } catch (error) {
      throw reduceFailure(error, key);
    } finally {
      values.close();
    }
    this.#task.reporter.counters.keep();
    this.#spool.clear();
  }

  /**
   * Returns the offset of the key, which follows the partition field.
   *
   * @throws {MapReduceError} `invalid-job` if the key belongs to another reducer.
   */
  #keyStart({ bytes, length }: ByteSink): number {
    if (!this.#partitionField) return 0;
    const { isHadoop, partition } = this.#task.conf;
    const hasField = length >= PARTITION_BYTES;
    const isOwn = hasField && this.#partitionField.read(bytes, 0) === partition;
    if (isOwn || (hasField && !isHadoop)) return PARTITION_BYTES;
    throw new MapReduceError(
      "invalid-job",
      `a line does not belong to partition ${partition}; the mapper and reducer must run the same ` +
        'job, with the partitioner that "quorate-mapreduce hadoop" sets',
    );
  }

  readonly #decode = (bytes: Uint8Array): unknown => {
    // One group can take longer than the task timeout.
    this.#task.reporter.progress(this.#records);
    return this.#fields.value(this.#job.value, bytes, 0, bytes.length);
  };
}

/** The values of one group. */
class SpooledValues implements IterableIterator<unknown> {
  readonly #encoded: Iterator<Uint8Array>;
  readonly #decode: (bytes: Uint8Array) => unknown;
  #isDone = false;

  constructor(spool: GroupSpool, decode: (bytes: Uint8Array) => unknown) {
    this.#encoded = spool.values()[Symbol.iterator]();
    this.#decode = decode;
  }

  [Symbol.iterator](): this {
    return this;
  }

  next(): IteratorResult<unknown> {
    const result = this.#encoded.next();
    if (!result.done) return { done: false, value: this.#decode(result.value) };
    this.#isDone = true;
    return result;
  }

  close(): void {
    if (!this.#isDone) this.#encoded.return?.();
  }
}
