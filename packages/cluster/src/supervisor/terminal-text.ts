/** Characters that a terminal may interpret: control characters and bidirectional overrides. */
const UNSAFE = /[\p{Cc}\u061C\u200E\u200F\u2028-\u202E\u2066-\u2069]/gu;

/** Copies a JSON value, replacing each character that is unsafe in a terminal with U+FFFD. */
export function printable<T>(value: T): T {
  const clean = (_: string, each: unknown): unknown =>
    typeof each === "string" ? each.replaceAll(UNSAFE, "\uFFFD") : each;
  return JSON.parse(JSON.stringify(value), clean) as T;
}

/** Replaces each character that is unsafe in a terminal, except tab, with its `\uXXXX` escape. */
export function escapeControls(text: string): string {
  return text.replaceAll(UNSAFE, (character) =>
    character === "\t" ? character : `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** Formats 1234567 as "1,234,567". */
export function grouped(value: number): string {
  return value.toLocaleString("en");
}
