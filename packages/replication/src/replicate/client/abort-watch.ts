/** Watches the signals of pending calls, with one listener per signal however many calls share it. */
export class AbortWatch<Item> {
  readonly #watched = new Map<AbortSignal, { items: Set<Item>; listener: () => void }>();
  readonly #onAbort: (item: Item, reason: unknown) => void;

  constructor(onAbort: (item: Item, reason: unknown) => void) {
    this.#onAbort = onAbort;
  }

  add(signal: AbortSignal, item: Item): void {
    if (this.#watched.get(signal)?.items.add(item)) return;
    const items = new Set([item]);
    const listener = (): void => {
      for (const aborted of items) this.#onAbort(aborted, signal.reason);
    };
    this.#watched.set(signal, { items, listener });
    signal.addEventListener("abort", listener);
  }

  delete(signal: AbortSignal, item: Item): void {
    const { items, listener } = this.#watched.get(signal)!;
    items.delete(item);
    if (items.size > 0) return;
    this.#watched.delete(signal);
    signal.removeEventListener("abort", listener);
  }
}
