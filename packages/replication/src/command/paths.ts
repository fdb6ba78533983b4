import { describeValue } from "@quorate/runtime/options/internal";
import { usageError } from "./command-line.ts";

/** A JSON string or any other text in brackets, or a key after a dot. */
const STEP = /\[("(?:[^"\\]|\\.)*")\]|\[([^\]"]+)\]|(?:^\.?|\.)([^.[]+)/gy;

/** Splits a path such as `rooms.lobby.posts[0]` or `users["ada@example.com"]` into its keys. */
export function parsePath(path: string): string[] {
  const steps = [...path.matchAll(STEP)];
  try {
    const keys = steps.map(([, quoted, bare, key]) =>
      quoted ? (JSON.parse(quoted) as string) : (bare ?? key!),
    );
    if (path === "." || steps.map(([text]) => text).join("") === path) return keys;
  } catch {
    // The string has an invalid escape.
  }
  const form = 'rooms.lobby.posts[0] or users["ada@example.com"]';
  throw usageError(`the path ${describeValue(path)} must have a form such as ${form}`, "get");
}

/** The reverse of `parsePath`. */
export function formatPath(keys: readonly string[]): string {
  const steps = keys.map((key) => {
    if (/^\d+$/.test(key)) return `[${key}]`;
    return /^[\w$-]+$/.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`;
  });
  return steps.join("").replace(/^\./, "");
}
