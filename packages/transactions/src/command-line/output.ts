/** Terminal output. Names and error messages come from users, so control characters are escaped. */
import { printable } from "@quorate/runtime/command-line/internal";

/** Resolves when the lines are written, so that the process can exit without truncating them. */
export function writeLines(stream: NodeJS.WriteStream, lines: readonly string[]): Promise<void> {
  const text = lines.map((line) => `${printable(line)}\n`).join("");
  return new Promise((resolve) => void stream.write(text, () => resolve()));
}

export function print(line: string): Promise<void> {
  return writeLines(process.stdout, [line]);
}

/** Prints JSON that parses to the exact value. */
export function printJson(value: unknown): Promise<void> {
  // `JSON.stringify` escapes all control characters except these.
  const json = JSON.stringify(value, undefined, 2).replaceAll(
    /[\u007F-\u009F]/g,
    (character) => `\\u00${character.charCodeAt(0).toString(16)}`,
  );
  return writeLines(process.stdout, json.split("\n"));
}
