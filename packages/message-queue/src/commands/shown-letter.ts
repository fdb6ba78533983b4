// Dead letters as the commands of this package and of `@quorate/cluster` show them.
import { printable } from "@quorate/runtime/command-line/internal";
import type { DeadLetter } from "../client/dead-letter-records.ts";
import type { QueueClient } from "../client/queue-client.ts";
import { valueFields } from "./value-fields.ts";

/** A dead letter as JSON. */
export type ShownLetter = Omit<DeadLetter<unknown>, "value" | "valueBytes" | "keyBytes"> &
  ReturnType<typeof valueFields>;

/** The flags `--dead-letters` and `--group`. */
export interface LetterFilter {
  readonly deadLetters?: string | undefined;
  readonly group?: string | undefined;
}

/** Longer values are truncated, except in JSON. */
const MAX_VALUE_CHARACTERS = 200;

export function shownLetter(letter: DeadLetter<unknown>): ShownLetter {
  const { id, valueBytes, keyBytes: _keyBytes, ...fields } = letter;
  return { id, ...fields, ...valueFields(valueBytes) };
}

/** Returns several lines, in which control characters are escaped. */
export function formatLetter(letter: ShownLetter): string {
  const { id, group, attempts, origin, jobId, key, error } = letter;
  const value = letter.value ?? "null";
  const isLong = value.length > MAX_VALUE_CHARACTERS;
  const lines = [
    id,
    `  origin:   ${origin.topic}, partition ${origin.partition}, offset ${origin.offset}`,
    `  group:    ${group}`,
    `  attempts: ${attempts}`,
    ...(jobId === undefined ? [] : [`  job ID:   ${jobId}`]),
    ...(key === undefined ? [] : [`  key:      ${key}`]),
    `  error:    ${error}`,
    `  value:    ${isLong ? `${value.slice(0, MAX_VALUE_CHARACTERS)}... (see --json)` : value}`,
  ];
  return lines.map((line) => `${printable(line)}\n`).join("");
}

/** Throws for a misspelled flag, which must not look like an empty list. */
export async function requireKnownNames(
  queue: QueueClient,
  { deadLetters, group }: LetterFilter,
): Promise<void> {
  if (deadLetters !== undefined) await queue.describeTopic(deadLetters);
  if (group !== undefined) await queue.lag(group);
}
