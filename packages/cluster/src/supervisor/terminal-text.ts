import { printable } from "@quorate/runtime/command-line/internal";

/** Copies a JSON value, and escapes each of its strings with `printable`. */
export function printableStrings<T>(value: T): T {
  const escape = (_: string, each: unknown): unknown =>
    typeof each === "string" ? printable(each) : each;
  return JSON.parse(JSON.stringify(value), escape) as T;
}

/** Formats 1234567 as "1,234,567". */
export function grouped(value: number): string {
  return value.toLocaleString("en");
}
