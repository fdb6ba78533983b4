import type { InputRecord } from "../job/input-record.ts";
import type { Job } from "../job/job.ts";
import { RecordView } from "../job/record-view.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { mapFailure } from "../task/task-error.ts";
import { MAX_LINE_BYTES, type StreamingTask } from "./streaming-task.ts";
import { openTaskInput } from "./task-input.ts";

/** Receives a mapper's records. */
export interface RecordMapper {
  /** Calls the job's map function. Must leave no output behind if it throws. */
  map(record: InputRecord): void;
  /** Called after each record that was mapped. Returns whether the output must be flushed. */
  commit(): boolean;
}

/**
 * Maps each record of the task's input. Up to `quorate.skip.bad` bad records are skipped and
 * counted.
 *
 * @throws {MapReduceError} `bad-record` or `record-too-large` for the next one.
 */
export async function mapRecords(
  job: Job,
  source: number,
  { conf, stdin, output, reporter }: StreamingTask,
  mapper: RecordMapper,
): Promise<void> {
  const limit = conf.maxBadRecords;
  let skipped = 0;
  const skip = (error: MapReduceError): void => {
    if (limit === 0 || (error.code !== "bad-record" && error.code !== "record-too-large")) {
      throw error;
    }
    if (++skipped > limit) {
      const message = `this task found more than ${limit} bad records; the last: ${error.message}`;
      throw new MapReduceError(error.code, message, { cause: error });
    }
    reporter.skipped(error);
  };
  const onTooLarge = (offset: number, bytes: number): void => {
    const message = `a record of ${bytes} bytes exceeds the limit of ${MAX_LINE_BYTES}`;
    skip(new MapReduceError("record-too-large", message, { place: { file, offset } }));
  };
  const options = { maxRecordBytes: MAX_LINE_BYTES, ...(limit > 0 && { onTooLarge }) };
  const { input } = job.sources[source]!;
  const { file, batches } = openTaskInput({ input, source, conf, stdin, options });
  const record = new RecordView(file);
  const { counters } = reporter;
  let records = 0;
  for await (const batch of batches) {
    record.useBatch(batch);
    for (let index = 0; index < batch.count; index++) {
      reporter.progress(records++);
      record.moveTo(index);
      try {
        // Throws for bytes that the encoding rejects, even if the job never decodes the record.
        if (batch.hasInvalidText) record.text();
        mapper.map(record);
      } catch (error) {
        counters.drop();
        skip(mapFailure(error, record.exactPlace));
        continue;
      }
      if (limit > 0) counters.keep();
      if (mapper.commit()) await output.flush();
    }
  }
}
