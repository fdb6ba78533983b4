import { ByteSink } from "../codec/bytes.ts";
import type { Codec } from "../codec/codec.ts";
import { writeCombined } from "../job/folds.ts";
import type { GroupedMerge } from "./grouped-merge.ts";
import type { RunWriter } from "./run-writer.ts";

/** Writes one pair per key, combining its values with the job's `combine`. */
export class GroupFold<V = unknown> {
  readonly #codec: Codec<V>;
  readonly #combine: (left: V, right: V) => V;
  readonly #left = new ByteSink();
  readonly #joined = new ByteSink();

  constructor(codec: Codec<V>, combine: (left: V, right: V) => V) {
    this.#codec = codec;
    this.#combine = combine;
  }

  write(groups: GroupedMerge, run: RunWriter): void {
    const left = this.#left;
    const { merge } = groups;
    while (groups.nextGroup() && groups.next()) {
      left.length = 0;
      left.append(merge.bytes, merge.keyEnd, merge.valueEnd);
      while (groups.next()) this.#join(merge.bytes, merge.keyEnd, merge.valueEnd);
      run.append(groups.key.bytes, 0, groups.key.length, left.bytes, 0, left.length);
    }
  }

  #join(bytes: Uint8Array, start: number, end: number): void {
    const left = this.#codec.read(this.#left.bytes, 0, this.#left.length);
    const joined = this.#combine(left, this.#codec.read(bytes, start, end));
    // A second sink is needed, because the combined value may be a view of the first.
    const sink = this.#joined;
    sink.length = 0;
    writeCombined(this.#codec, joined, sink);
    this.#left.length = 0;
    this.#left.append(sink.bytes, 0, sink.length);
  }
}
