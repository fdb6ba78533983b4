import type { ByteSink } from "../codec/bytes.ts";
import type { ReduceJob } from "../job/job.ts";
import { MapReduceError } from "../mapreduce-error.ts";

/** Length of the prefix of a key that encodes its partition. */
export const PARTITION_BYTES = 4;

const FIRST_DIGIT = 0x41; // "A"
/** The multiplier of the partitioner's hash, and therefore the base of the digits. */
const BASE = 31;
const MAX_PARTITIONS = 65_536;

/** Whether the job chooses its partitions, so that its keys have the prefix. */
export function hasPartitionField({ partition }: ReduceJob): boolean {
  return partition !== undefined;
}

/**
 * Encodes a partition as four characters that Hadoop's `KeyFieldBasedPartitioner` sends to the
 * reducer with that number. The partitioner computes `hash = 31 * hash + byte`, modulo the number
 * of reducers.
 *
 * The characters are a number in base 31, with the digits `A` to `_`. Their hash is that number
 * plus the hash of `AAAA`, which a constant offset cancels. The offset is the same for all
 * partitions, so sorting the lines also sorts them by partition.
 */
export class PartitionField {
  readonly #offset: number;

  /** @throws {MapReduceError} `invalid-job` unless there are 1 to 65,536 partitions. */
  constructor(partitions: number) {
    if (!(Number.isInteger(partitions) && partitions >= 1 && partitions <= MAX_PARTITIONS)) {
      throw new MapReduceError(
        "invalid-job",
        `a job with a partition option needs 1 to ${MAX_PARTITIONS} reducers, not ${partitions}`,
      );
    }
    const hashOfZero = (FIRST_DIGIT * (BASE ** PARTITION_BYTES - 1)) / (BASE - 1);
    this.#offset = (partitions - (hashOfZero % partitions)) % partitions;
  }

  write(partition: number, into: ByteSink): void {
    into.reserve(PARTITION_BYTES);
    let rest = partition + this.#offset;
    for (let at = into.length + PARTITION_BYTES - 1; at >= into.length; at--) {
      into.bytes[at] = FIRST_DIGIT + (rest % BASE);
      rest = Math.floor(rest / BASE);
    }
    into.length += PARTITION_BYTES;
  }

  /** Decodes the prefix at `start`. A corrupt prefix may give a partition that does not exist. */
  read(bytes: Uint8Array, start: number): number {
    let number = 0;
    for (let at = start; at < start + PARTITION_BYTES; at++) {
      number = number * BASE + bytes[at]! - FIRST_DIGIT;
    }
    return number - this.#offset;
  }
}
