/** A mailbox that holds one value. A new value replaces one that has not been read. */
export class Latest<T> {
  #unread: { readonly value: T } | undefined;
  #end: { readonly error: unknown } | "ended" | undefined;
  readonly #readers: (() => void)[] = [];

  set(value: T): void {
    this.#unread = { value };
    this.#wakeReaders();
  }

  /** Makes `next` throw `error`, after it has returned any unread value. */
  fail(error: unknown): void {
    this.#end ??= { error };
    this.#wakeReaders();
  }

  end(): void {
    this.#end ??= "ended";
    this.#wakeReaders();
  }

  /** Waits for a value or the end. Concurrent calls are served in order. */
  async next(): Promise<IteratorResult<T>> {
    for (;;) {
      const unread = this.#unread;
      this.#unread = undefined;
      if (unread) return { done: false, value: unread.value };
      if (this.#end === "ended") return { done: true, value: undefined };
      if (this.#end) throw this.#end.error;
      await new Promise<void>((resolve) => this.#readers.push(resolve));
    }
  }

  #wakeReaders(): void {
    for (const wake of this.#readers.splice(0)) wake();
  }
}
