/** The value of an `opaque` column. A view can copy it, but does not know which values are equal. */
export class Opaque {
  /** As PostgreSQL prints the value. */
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  /** @throws {TypeError} Always, because `==` and `<` would otherwise compare the text. */
  valueOf(): never {
    throw new TypeError("an opaque value has no operators; use its text");
  }

  toString(): string {
    return this.text;
  }
}

/** The valid text of a `jsonb` field of a collected row. */
export class JsonText extends Opaque {}

/** Converts the printed form of the types whose cast to `text` differs from it. */
export const TEXT_CASTS: ReadonlyMap<string, (text: string) => string | undefined> = new Map(
  Object.entries({
    inet: (text: string) =>
      text.includes("/") ? text : `${text}/${text.includes(":") ? 128 : 32}`,
    bool: (text: string) => String(text === "t"),
    bpchar: (text: string) => text.replace(/(?<! ) +$/, ""),
    // Printing removes the XML declaration, which the cast retains.
    xml: () => undefined,
  }),
);

/** A value of one of the types in `TEXT_CASTS`. */
export class CastOpaque extends Opaque {
  readonly #type: string;

  constructor(text: string, type: string) {
    super(text);
    this.#type = type;
  }

  /** Returns the result of `::text`, or `undefined` if it is unknown. */
  cast(): string | undefined {
    return TEXT_CASTS.get(this.#type)!(this.text);
  }
}
