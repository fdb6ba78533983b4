/** Items that wait in order of arrival, by request ID, up to a total size of their payloads. */
export class Backlog<Item extends { readonly payload: Uint8Array }> {
  readonly #items = new Map<number, Item>();
  #freeBytes: number;

  constructor(maxBytes: number) {
    this.#freeBytes = maxBytes;
  }

  get items(): ReadonlyMap<number, Item> {
    return this.#items;
  }

  /** Stores the item with a copy of its payload. Returns false if it does not fit. */
  add(id: number, item: Item): boolean {
    if (item.payload.length > this.#freeBytes) return false;
    this.#freeBytes -= item.payload.length;
    this.#items.set(id, { ...item, payload: new Uint8Array(item.payload) });
    return true;
  }

  delete(id: number): void {
    this.#freeBytes += this.#items.get(id)?.payload.length ?? 0;
    this.#items.delete(id);
  }

  clear(): void {
    for (const id of this.#items.keys()) this.delete(id);
  }
}
