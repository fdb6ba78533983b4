import { ByteSink } from "../codec/bytes.ts";
import type { Codec } from "../codec/codec.ts";
import { endOfEscaped, escapeFrom, readEscaped } from "../codec/tuple.ts";

/** A list of values in encoded form, which later changes to the values do not affect. */
export class ValueLog<V> {
  readonly #codec: Codec<V>;
  readonly #sink = new ByteSink();

  constructor(codec: Codec<V>) {
    this.#codec = codec;
  }

  /** The memory that the log occupies. */
  get bytes(): number {
    return this.#sink.bytes.length;
  }

  push(value: V): void {
    const start = this.#sink.length;
    this.#codec.write(value, this.#sink);
    escapeFrom(start, this.#sink);
  }

  values(): V[] {
    const { bytes, length } = this.#sink;
    const scratch = new ByteSink();
    const values: V[] = [];
    for (let start = 0; start < length;) {
      const end = endOfEscaped(bytes, start, length);
      values.push(readEscaped(this.#codec, bytes, start, end, scratch));
      start = end;
    }
    return values;
  }
}
