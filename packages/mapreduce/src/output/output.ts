import type { Disk } from "../disk/disk.ts";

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
}

export interface RecordWriter<R> {
  write(record: R): void;
  /** Bytes written so far. */
  readonly bytes: number;
  /** Flushes buffered records, syncs the file to disk and closes it. */
  close(): void;
  /** Closes without flushing. The file is later removed with the attempt's directory. */
  abandon(): void;
}
