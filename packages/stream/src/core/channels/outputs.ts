import type { Channel } from "./channel.ts";
import { fanOut } from "./fan-out.ts";
import { Leaf } from "./leaf.ts";

/** A downstream node that reads one output of an operator. */
export interface Reader {
  /** The name of the side output, or `undefined` for the main output. */
  readonly tag: string | undefined;
  readonly channel: Channel<unknown>;
}

/** The main output and the side outputs of one operator. */
export class Outputs {
  readonly main: Channel<unknown>;
  readonly #sides = new Map<string, Channel<unknown>>();
  readonly #discard: Channel<unknown> = fanOut<unknown>([]);

  constructor(readers: readonly Reader[], onBarrier: () => void) {
    const main = readers.filter(({ tag }) => tag === undefined);
    const sides = readers.filter(({ tag }) => tag !== undefined);
    const channels = (list: readonly Reader[]): Channel<unknown>[] =>
      list.map(({ channel }) => channel);
    // Side readers get watermarks and barriers through `main`, but none of its records. Without any
    // reader the graph ends here, and `Leaf` reports each barrier, which must reach every end.
    this.main =
      readers.length === 0 ? new Leaf(onBarrier) : fanOut(channels(main), channels(sides));
    for (const { tag } of sides) {
      const same = sides.filter((one) => one.tag === tag);
      this.#sides.set(tag as string, fanOut(channels(same)));
    }
  }

  isRead(tag: string): boolean {
    return this.#sides.has(tag);
  }

  side(tag: string): Channel<unknown> {
    return this.#sides.get(tag) ?? this.#discard;
  }
}
