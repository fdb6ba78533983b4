import { is } from "./options/rules.ts";
import { validate } from "./runtime-error.ts";

/** The subscribers to one kind of event. */
export class Listeners<Args extends readonly unknown[] = []> {
  readonly #listeners = new Set<(...args: Args) => unknown>();
  readonly #onRejection: ((error: unknown, ...args: Args) => void) | undefined;

  /** @param onRejection Called when an `async` listener rejects. Without it, that is unhandled. */
  constructor(onRejection?: (error: unknown, ...args: Args) => void) {
    this.#onRejection = onRejection;
  }

  get size(): number {
    return this.#listeners.size;
  }

  /** Subscribes, and returns a function that unsubscribes. A function added twice counts once. */
  add(listener: (...args: Args) => void): () => void {
    validate.argument("listener", listener, is.function);
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /**
   * Calls the listeners synchronously, in the order of subscription. A listener added during
   * delivery does not receive this event, and neither does one removed before its turn.
   *
   * @throws The first error that a listener threw, after all the others have been called.
   */
  emit(...args: Args): void {
    const onRejection = this.#onRejection;
    const errors: unknown[] = [];
    for (const listener of Array.from(this.#listeners)) {
      if (!this.#listeners.has(listener)) continue;
      try {
        const result = listener(...args);
        if (onRejection) Promise.resolve(result).catch((error) => onRejection(error, ...args));
      } catch (error) {
        errors.push(error);
      }
    }
    if (errors.length > 0) throw errors[0];
  }
}
