/** Above these limits, copying saves little: encoding costs more than the codec's call overhead. */
const MAX_OBJECTS = 16;
const MAX_VALUES = 128;
const MAX_BYTES = 4_096;

/** Makes deep copies of small plain data. One instance is reused for many copies. */
export class SmallCopies {
  readonly #objects: object[] = [];
  #values = 0;
  #isComplete = true;

  /**
   * Copies plain objects, arrays, maps and bytes. Returns `undefined` if the data is too large,
   * contains another type, or references an object twice, which a copy would turn into two objects.
   */
  of(values: readonly unknown[]): readonly unknown[] | undefined {
    this.#objects.length = 0;
    this.#values = 0;
    this.#isComplete = true;
    const copy = this.#copyOfArray(values);
    return this.#isComplete ? copy : undefined;
  }

  #copyOf(value: unknown): unknown {
    if (typeof value !== "object" || value === null) {
      if (typeof value === "function") this.#isComplete = false;
      return value;
    }
    const objects = this.#objects;
    if (objects.length === MAX_OBJECTS || objects.includes(value)) return this.#abort();
    objects.push(value);
    if (Array.isArray(value)) {
      const isPlain = value.length <= MAX_VALUES && Object.keys(value).length === value.length;
      return isPlain ? this.#copyOfArray(value) : this.#abort();
    }
    const prototype: unknown = Object.getPrototypeOf(value);
    if (prototype === Object.prototype) return this.#copyOfRecord(value);
    if (prototype === Map.prototype) return this.#copyOfMap(value as Map<unknown, unknown>);
    const isBytes = prototype === Uint8Array.prototype;
    if (!isBytes || (value as Uint8Array).length > MAX_BYTES) return this.#abort();
    return (value as Uint8Array).slice();
  }

  #copyOfArray(values: readonly unknown[]): readonly unknown[] {
    const copy = values.slice();
    this.#count(copy.length);
    for (let at = 0; this.#isComplete && at < copy.length; at++) copy[at] = this.#copyOf(copy[at]);
    return copy;
  }

  #copyOfRecord(record: object): unknown {
    const copy: Record<string, unknown> = { ...record };
    for (const name in copy) {
      this.#count(1);
      if (!this.#isComplete) break;
      const value = copy[name];
      if (typeof value === "object" || typeof value === "function")
        copy[name] = this.#copyOf(value);
    }
    return copy;
  }

  #copyOfMap(map: ReadonlyMap<unknown, unknown>): unknown {
    const copy = new Map<unknown, unknown>();
    this.#count(map.size);
    if (!this.#isComplete) return undefined;
    for (const [key, value] of map) copy.set(this.#copyOf(key), this.#copyOf(value));
    return copy;
  }

  #count(values: number): void {
    this.#values += values;
    if (this.#values > MAX_VALUES) this.#isComplete = false;
  }

  #abort(): undefined {
    this.#isComplete = false;
  }
}
