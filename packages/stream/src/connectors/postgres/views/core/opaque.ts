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
