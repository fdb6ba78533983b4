/** Up to this many objects, a search of the list costs less than hashing them. */
const MAX_SEARCHED = 24;

/** Numbers objects from 0, in the order in which they are added. */
export class Numbering {
  readonly all: object[] = [];
  #numbers: Map<object, number> | undefined;

  numberOf(object: object): number | undefined {
    if (this.#numbers) return this.#numbers.get(object);
    const { all } = this;
    for (let number = 0; number < all.length; number++) if (all[number] === object) return number;
    return undefined;
  }

  /** Adds an object, unless it has a number already. Returns that number. */
  add(object: object): number | undefined {
    const known = this.numberOf(object);
    if (known !== undefined) return known;
    const count = this.all.push(object);
    if (this.#numbers) this.#numbers.set(object, count - 1);
    else if (count > MAX_SEARCHED)
      this.#numbers = new Map(this.all.map((each, number) => [each, number]));
    return undefined;
  }
}
