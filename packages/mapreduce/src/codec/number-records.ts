/** The most properties of a record, which bounds the generated code. */
const MAX_NAMES = 32;
/** A shape is given up when it has missed this many objects more than it has copied. */
const MAX_MISSES = 64;
/** Excludes integer keys, whose size is estimated differently, and `__proto__`. */
const NAME = /^[a-z]\w*$/i;

type CopyRecord = (object: object) => object | undefined;

/**
 * Copies objects that have only numbers, under the same names in the same order, as totals and
 * counts do. It learns the names from the first such object, and generates an object literal,
 * which is several times faster than a spread and a loop over the properties.
 */
export class NumberRecords {
  names: readonly string[] = [];
  #copy: CopyRecord | undefined;
  #misses = 0;

  /** Returns undefined unless the object has the learned shape and JSON represents it exactly. */
  copy(object: object): object | undefined {
    if (this.#misses >= MAX_MISSES) return undefined;
    const copy = this.#hasNames(object) ? this.#copy?.(object) : undefined;
    if (copy === undefined) this.#misses++;
    else if (this.#misses > 0) this.#misses--;
    return copy;
  }

  /** Called with a copy of each object that `copy` has declined. */
  learn(sample: object): void {
    if (this.#copy || this.#misses >= MAX_MISSES) return;
    const names = Object.keys(sample);
    if (names.length === 0 || names.length > MAX_NAMES) return;
    if (!names.every((name) => NAME.test(name)) || !Object.values(sample).every(isExact)) return;
    this.names = names;
    this.#copy = generatedCopy(names);
  }

  #hasNames(object: object): boolean {
    const { names } = this;
    let count = 0;
    for (const name in object) if (name !== names[count++]) return false;
    return count === names.length;
  }
}

function isExact(value: unknown): boolean {
  return Number.isFinite(value) && !Object.is(value, -0);
}

function generatedCopy(names: readonly string[]): CopyRecord | undefined {
  const members = names.map((name, at) => `${name}: v${at}`).join();
  const checks = names.map((_, at) => `isExact(v${at})`).join(" && ");
  const source = `return ({ ${members} }) => (${checks} ? { ${members} } : undefined);`;
  try {
    // oxlint-disable-next-line typescript/no-implied-eval -- the names are the only input, and match NAME
    return new Function("isExact", source)(isExact) as CopyRecord;
  } catch {
    return undefined; // The process forbids generated code.
  }
}
