import { describeValue } from "@quorate/runtime/options/internal";
import { StreamError } from "../../base/stream-error.ts";

type Operand = Decimal | bigint | number | string;

const SYNTAX = /^(-?\d+)(?:\.(\d+))?(?:e([+-]?\d{1,4}))?$/;
/** PostgreSQL stores digits in groups of four, and gives a quotient at least this many digits. */
const GROUP_DIGITS = 4;
const QUOTIENT_DIGITS = 16;

/** An exact decimal number: the value of a `numeric` column or an average. It is immutable. */
export class Decimal {
  /** The number is `units / 10 ** scale`. */
  readonly units: bigint;
  /** The number of digits after the point, without trailing zeros. */
  readonly scale: number;

  private constructor(units: bigint, scale: number) {
    for (; scale > 0 && units % 10n === 0n; scale--) units /= 10n;
    this.units = scale < 0 ? shift(units, -scale) : units;
    this.scale = Math.max(0, scale);
  }

  /** @throws {StreamError} `invalid-option` for anything but a finite number, such as `NaN`. */
  static from(value: Operand): Decimal {
    if (value instanceof Decimal) return value;
    if (typeof value === "bigint") return new Decimal(value, 0);
    const [, whole, fraction = "", exponent = 0] = SYNTAX.exec(String(value)) ?? [];
    if (whole) return new Decimal(BigInt(whole + fraction), fraction.length - Number(exponent));
    throw new StreamError("invalid-option", `${describeValue(value)} is not a decimal number`);
  }

  plus(operand: Operand): Decimal {
    const other = Decimal.from(operand);
    const scale = Math.max(this.scale, other.scale);
    const units = shift(this.units, scale - this.scale) + shift(other.units, scale - other.scale);
    return new Decimal(units, scale);
  }

  minus(operand: Operand): Decimal {
    return this.plus(Decimal.from(operand).times(-1n));
  }

  times(operand: Operand): Decimal {
    const other = Decimal.from(operand);
    return new Decimal(this.units * other.units, this.scale + other.scale);
  }

  /**
   * Rounds half away from zero, to at least 16 significant digits. The result is PostgreSQL's for
   * `trim_scale(a) / trim_scale(b)`.
   *
   * @throws {RangeError} If the operand is zero.
   */
  dividedBy(operand: Operand): Decimal {
    const other = Decimal.from(operand);
    const top = firstGroup(this);
    const bottom = firstGroup(other);
    // Estimate the quotient's weight and choose its scale, as PostgreSQL's `select_div_scale` does.
    const weight = top.weight - bottom.weight - Number(top.value <= bottom.value);
    const scale = Math.max(QUOTIENT_DIGITS - GROUP_DIGITS * weight, this.scale, other.scale);
    // Twice the quotient, truncated. Adding its sign and halving rounds half away from zero.
    const twice = shift(2n * this.units, scale - this.scale + other.scale) / other.units;
    return new Decimal((twice + (twice < 0n ? -1n : 1n)) / 2n, scale);
  }

  /** Returns -1, 0 or 1 if this number is less than, equal to or greater than the operand. */
  compare(operand: Operand): number {
    return Math.sign(Number(this.minus(operand).units));
  }

  /** Returns the nearest floating-point number. */
  toNumber(): number {
    return Number(this.toString());
  }

  /** @throws {TypeError} Always, because `<` and `+` would otherwise work on the text. */
  valueOf(): never {
    throw new TypeError("a Decimal has no operators; use compare, plus, times or toNumber");
  }

  toString(): string {
    if (this.scale === 0) return String(this.units);
    const digits = digitsOf(this).padStart(this.scale + 1, "0");
    const sign = this.units < 0n ? "-" : "";
    return `${sign}${digits.slice(0, -this.scale)}.${digits.slice(-this.scale)}`;
  }

  toJSON(): string {
    return this.toString();
  }
}

function shift(units: bigint, digits: number): bigint {
  return digits === 0 ? units : units * 10n ** BigInt(digits);
}

function digitsOf({ units }: Decimal): string {
  return String(units < 0n ? -units : units);
}

/** The first group of digits that is not zero, and the power of 10,000 that it stands for. */
function firstGroup(decimal: Decimal): { readonly value: number; readonly weight: number } {
  const digits = digitsOf(decimal);
  const exponent = digits.length - decimal.scale - 1;
  const weight = Math.floor(exponent / GROUP_DIGITS);
  const length = exponent - GROUP_DIGITS * weight + 1;
  return { value: Number(digits.padEnd(length, "0").slice(0, length)), weight };
}
