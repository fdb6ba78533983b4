import { ByteSink, compareBytes } from "../codec/bytes.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { unescapeField } from "./line-escape.ts";
import type { PairLine } from "./pair-lines.ts";

/** Finds where the key changes in a reducer's input, and verifies that the input is sorted. */
export class SortedGroups {
  readonly #key = new ByteSink();
  /** The secondary sort field of the previous line. */
  readonly #order = new ByteSink();
  #isStarted = false;

  /** Whether there is a current group. */
  get isStarted(): boolean {
    return this.#isStarted;
  }

  /**
   * Returns whether a line belongs to the current group.
   *
   * @throws {MapReduceError} `invalid-job` if it sorts before the previous line.
   */
  continues(bytes: Uint8Array, start: number, { keyEnd, orderEnd }: PairLine): boolean {
    if (!this.#isStarted) return false;
    const byKey = compareBytes(this.#key.bytes, 0, this.#key.length, bytes, start, keyEnd);
    if (byKey > 0) throw notSorted("key", "remove any key comparator setting", "-k1,1");
    if (byKey < 0) return false;
    if (orderEnd === keyEnd) return true;
    if (compareBytes(this.#order.bytes, 0, this.#order.length, bytes, keyEnd, orderEnd) > 0) {
      throw notSorted("secondary sort key", "use -D stream.num.map.output.key.fields=2", "-k1,2");
    }
    replace(this.#order, bytes, keyEnd, orderEnd);
    return true;
  }

  /** Starts a group with this line. */
  start(bytes: Uint8Array, start: number, { keyEnd, orderEnd }: PairLine): void {
    replace(this.#key, bytes, start, keyEnd);
    replace(this.#order, bytes, keyEnd, orderEnd);
    this.#isStarted = true;
  }

  /** Appends the unescaped key of the current group. */
  readKey(into: ByteSink): void {
    unescapeField(this.#key.bytes, 0, this.#key.length, into);
  }
}

function replace(sink: ByteSink, bytes: Uint8Array, start: number, end: number): void {
  sink.length = 0;
  sink.append(bytes, start, end);
}

function notSorted(field: string, onHadoop: string, sortKeys: string): MapReduceError {
  return new MapReduceError(
    "invalid-job",
    `the reducer's input is not sorted by the bytes of the ${field}; on Hadoop, ${onHadoop}; ` +
      `in a shell, use LC_ALL=C sort -t$'\\t' ${sortKeys}`,
  );
}
