import type { Ranges } from "../text.ts";
import type { CsvSyntax } from "./scanner.ts";
import { TextColumns } from "./text-columns.ts";
import { maxWindow, Vector } from "./vector.ts";

/** A property of each row. It is taken from a vector if its type is "number" or "text". */
export interface RowField {
  readonly name: string;
  readonly type: string;
}

/** Returns a value that the vector of the field at `position` lacks. */
type OtherValue = (columns: TextColumns, position: number, index: number) => unknown;

/** Builds the row at `at` in the window. */
type Builder = (
  vectors: readonly Vector[],
  at: number,
  other: (position: number) => unknown,
) => object;

/** Builds objects with the same properties from CSV or JSON records. */
export class VectorRows {
  readonly #columns = new TextColumns();
  readonly #vectors: readonly Vector[];
  readonly #build: Builder;
  readonly #other: (position: number) => unknown;
  /** A builder that takes nothing from the vectors, for `parsedRow`. */
  #parsed: { readonly vectors: readonly Vector[]; readonly build: Builder } | undefined;
  /** The decoded window, and the record that is being built. */
  #first = 0;
  #end = 0;
  #index = 0;

  constructor(fields: readonly RowField[], other: OtherValue) {
    this.#vectors = fields.map(({ name, type }, position) => {
      const vector = new Vector(name, position);
      vector.wantsNumbers = type === "number";
      vector.wantsTexts = type === "text";
      return vector;
    });
    this.#build = builderOf(this.#vectors);
    this.#other = (position) => other(this.#columns, position, this.#index);
  }

  /** @param csv Undefined for JSON. */
  use(batch: Ranges, csv?: CsvSyntax): void {
    this.#columns.use(batch, csv);
    this.#end = 0;
  }

  /** Returns undefined if the record's `Flag` is lower than `flag`. */
  row(index: number, flag: number): object | undefined {
    if (index >= this.#end || index < this.#first) {
      this.#first = index;
      this.#end =
        index + this.#columns.decode(this.#vectors, index, maxWindow(this.#vectors.length));
    }
    if (this.#columns.flag(index) < flag) return undefined;
    this.#index = index;
    return this.#build(this.#vectors, index - this.#first, this.#other);
  }

  /** Builds a row from the values of a parser, given by the position of each field. */
  parsedRow(valueAt: (position: number) => unknown): object {
    if (!this.#parsed) {
      const vectors = this.#vectors.map(({ name, position }) => new Vector(name, position));
      this.#parsed = { vectors, build: builderOf(vectors) };
    }
    return this.#parsed.build(this.#parsed.vectors, 0, valueAt);
  }
}

/** V8 stores a small integer without an allocation, and looks it up faster as a key. */
function numberIn({ numbers }: Vector, at: number): number | undefined {
  const number = numbers[at]!;
  const integer = number | 0;
  return integer === number ? integer : Number.isNaN(number) ? undefined : number;
}

/** An object literal is several times faster than assigning its properties by name. */
function builderOf(vectors: readonly Vector[]): Builder {
  const members = vectors.map(({ name, position, wantsNumbers, wantsTexts }) => {
    // As a plain key, this name would set the prototype.
    const key = name === "__proto__" ? '["__proto__"]' : JSON.stringify(name);
    const vector = `vectors[${position}]`;
    const value = wantsNumbers
      ? `numberIn(${vector}, at) ?? `
      : wantsTexts
        ? `${vector}.texts[at] ?? `
        : "";
    return `${key}: ${value}other(${position})`;
  });
  try {
    const source = `return (vectors, at, other) => ({ ${members.join()} });`;
    // oxlint-disable-next-line typescript/no-implied-eval -- the names are the only input, and are quoted
    return new Function("numberIn", source)(numberIn) as Builder;
  } catch {
    return buildSlowly; // The process forbids generated code.
  }
}

const buildSlowly: Builder = (vectors, at, other) =>
  Object.fromEntries(
    vectors.map((vector) => {
      const value = vector.wantsNumbers ? numberIn(vector, at) : vector.texts[at];
      return [vector.name, value ?? other(vector.position)];
    }),
  );
