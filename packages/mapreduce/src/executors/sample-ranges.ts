import { ByteSink } from "../codec/bytes.ts";
import { rangesOf } from "../job/partitioner.ts";
import type { Emitter } from "../job/define-job.ts";
import type { ReduceJob } from "../job/job.ts";
import { RecordView } from "../job/record-view.ts";
import { setUp } from "../task/task.ts";
import type { SourceSplit } from "./joined-splits.ts";
import type { RunSettings } from "./run-options.ts";

const SAMPLE_RECORDS = 10_000;
/** The maximum number of splits to sample. Each costs a seek. */
const MAX_SPLITS = 100;
/** Bounds the sample if `map` emits very many pairs. */
const MAX_KEYS_PER_RECORD = 10;

/** Samples the input, and returns the first key of each partition after the first, in base64. */
export async function sampledRanges(
  job: ReduceJob,
  splits: readonly SourceSplit[],
  { partitions, maxRecordBytes, signal }: RunSettings,
): Promise<string[]> {
  const { side } = await setUp(job);
  const keys: Uint8Array[] = [];
  const emitter = keyCollector(job, keys, MAX_KEYS_PER_RECORD * SAMPLE_RECORDS);
  const context = { side, count: () => {} };
  const options = { maxRecordBytes, onTooLarge: () => {}, ...(signal && { signal }) };
  // Standard input cannot be read a second time.
  const readable = splits.filter(({ split }) => !split.once);
  const step = Math.max(1, readable.length / MAX_SPLITS);
  const perSplit = Math.ceil((SAMPLE_RECORDS * step) / Math.max(1, readable.length));
  for (let at = 0; at < readable.length; at += step) {
    const { source, split } = readable[Math.floor(at)]!;
    const { input, map } = job.sources[source]!;
    const record = new RecordView(split.file);
    let left = perSplit;
    for await (const batch of input.read(split, options)) {
      record.useBatch(batch);
      for (let index = 0; index < batch.count && left > 0; index++, left--) {
        record.moveTo(index);
        try {
          map(record, emitter, context);
        } catch {
          // The map task reports a bad record. Here it only makes the sample smaller.
        }
      }
      if (left === 0) break;
    }
  }
  return rangesOf(keys, partitions).map((key) => Buffer.from(key).toString("base64"));
}

/** Returns an emitter that collects up to `maxKeys` encoded keys. */
export function keyCollector(
  { key: codec }: ReduceJob,
  keys: Uint8Array[],
  maxKeys: number,
): Emitter<unknown, unknown> {
  const sink = new ByteSink();
  return {
    emit(key) {
      if (keys.length >= maxKeys) return;
      sink.length = 0;
      codec.write(key, sink);
      keys.push(sink.bytes.slice(0, sink.length));
    },
    emitBytes(bytes, start, end) {
      if (keys.length < maxKeys) keys.push(new Uint8Array(bytes.subarray(start, end)));
    },
  };
}
