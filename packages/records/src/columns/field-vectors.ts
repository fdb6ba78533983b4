import { MAX_FIELDS } from "./scanner.ts";
import { type ColumnSource, maxWindow, Vector } from "./vector.ts";

/** Windows are short while new fields appear, because each of them repeats the decoding. */
const FIRST_WINDOW = 8;

/** A vector, and the one that was read after it last time. */
class LinkedVector extends Vector {
  next: LinkedVector | undefined;
}

/**
 * Learns which fields a job reads, and decodes only those, for a window of records at a time. Its
 * methods return undefined for a value that needs the parser.
 */
export class FieldVectors {
  readonly #vectors: LinkedVector[] = [];
  readonly #byName = new Map<string, LinkedVector>();
  #last = new LinkedVector("", -1);
  #source: ColumnSource | undefined;
  /** The decoded window, and the limit of the next. */
  #first = 0;
  #end = 0;
  #limit = FIRST_WINDOW;

  /** @param source Undefined if all records of the batch need the parser. */
  use(source: ColumnSource | undefined): void {
    this.#source = source;
    this.#end = 0;
  }

  text(name: string, index: number): string | undefined {
    const vector = this.#vectorOf(name);
    if (vector === undefined) return undefined;
    if (!vector.wantsTexts) this.#learn(vector, "wantsTexts");
    if (!this.#reach(index)) return undefined;
    return vector.texts[index - this.#first] ?? this.#source!.otherText(vector, index);
  }

  /** Returns NaN instead of undefined, so that V8 allocates no number. */
  number(name: string, index: number): number {
    const vector = this.#vectorOf(name);
    if (vector === undefined) return NaN;
    if (!vector.wantsNumbers) this.#learn(vector, "wantsNumbers");
    if (!this.#reach(index)) return NaN;
    const number = vector.numbers[index - this.#first]!;
    return Number.isNaN(number) ? (this.#source!.otherNumber?.(vector, index) ?? NaN) : number;
  }

  /** A job reads its fields in the same order for most records, which saves looking up the name. */
  #vectorOf(name: string): Vector | undefined {
    const { next } = this.#last;
    return next !== undefined && next.name === name ? (this.#last = next) : this.#find(name);
  }

  #find(name: string): Vector | undefined {
    let vector = this.#byName.get(name);
    if (!vector) {
      if (this.#vectors.length === MAX_FIELDS || typeof name !== "string") return undefined;
      vector = new LinkedVector(name, this.#vectors.length);
      this.#vectors.push(vector);
      this.#byName.set(name, vector);
    }
    this.#last.next = vector;
    return (this.#last = vector);
  }

  #learn(vector: Vector, form: "wantsNumbers" | "wantsTexts"): void {
    vector[form] = true;
    this.#limit = FIRST_WINDOW;
    this.#end = 0;
  }

  #reach(index: number): boolean {
    return (index < this.#end && index >= this.#first) || this.#decode(index);
  }

  #decode(first: number): boolean {
    if (!this.#source) return false;
    const limit = Math.min(this.#limit, maxWindow(this.#vectors.length));
    this.#limit = 2 * limit;
    this.#first = first;
    this.#end = first + this.#source.decode(this.#vectors, first, limit);
    return true;
  }
}
