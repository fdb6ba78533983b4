import type { Disk } from "../disk/disk.ts";
import type { TaskReport } from "../task-report.ts";

/** Writes result records to files. Like an input, it holds only options and no open files. */
export interface Output<R> {
  /** Opens one part in a task attempt's directory. Readers cannot see it until the job commits. */
  open(target: PartTarget): RecordWriter<R>;
  /**
   * Returns a variant for the bytes of input records, if this output would misrepresent them.
   *
   * @internal
   */
  forInputRecords?(areJson: boolean): Output<Uint8Array>;
}

export interface PartTarget {
  readonly disk: Disk;
  /** The attempt's private directory, which already exists. */
  readonly folder: string;
  /** The 0-based number of the reduce task, or of the map task in a map-only job. */
  readonly part: number;
  /**
   * The 0-based index of the file, if one part has several files in the same directory.
   *
   * @default 0
   */
  readonly piece?: number;
  /** Where an output with named columns records those that it has found. @internal */
  readonly columns?: ColumnUse;
  /** Set if the task may have more files than descriptors. @internal */
  readonly closesBetweenWrites?: boolean;
}

export interface RecordWriter<R> {
  write(record: R): void;
  /** Bytes written so far. */
  readonly bytes: number;
  /** Present if the writer can free its memory and honors `closesBetweenWrites`. @internal */
  readonly releasable?: WriteBuffer;
  /** Flushes buffered records, syncs the file to disk and closes it. */
  close(): void;
  /** Closes without flushing. The file is later removed with the attempt's directory. */
  abandon(): void;
}

/** The memory in which a writer collects records. */
export interface WriteBuffer {
  /** The approximate size of the memory. */
  readonly heldBytes: number;
  /** Writes the collected records to the file, and frees the memory. */
  release(): void;
}

/** For each column of a task's output, whether a record has had it. */
export type ColumnUse = Map<string, boolean>;

export function reportOfColumns(columns: ColumnUse): Pick<TaskReport, "absentColumns"> {
  const absentColumns = [...columns.keys()].filter((name) => !columns.get(name));
  return absentColumns.length > 0 ? { absentColumns } : {};
}
