import type { ProcessContext } from "../operators/function-operator.ts";
import type { Key } from "../state/key-groups.ts";

/**
 * Emits the pairs of one record. If the join function throws, either record of that pair may be at
 * fault, so the other pairs are still emitted, and the error is thrown afterwards.
 */
export class PairEmitter<Out> {
  hasEmitted = false;
  readonly #context: ProcessContext<Key, Out>;
  #failure: { readonly error: unknown } | undefined;

  constructor(context: ProcessContext<Key, Out>) {
    this.#context = context;
  }

  emit<A, B>(join: (one: A, other: B) => Out, one: A, other: B, timestampMs: number): void {
    let result: Out;
    try {
      result = join(one, other);
    } catch (error) {
      this.#failure ??= { error };
      return;
    }
    this.hasEmitted = true;
    this.#context.emit(result, timestampMs);
  }

  throwIfFailed(): void {
    if (this.#failure) throw this.#failure.error;
  }
}
