// The command `dead-letters`.
import type { Command } from "commander";
import type { DeadLetter } from "../client/dead-letter-records.ts";
import type { DeadLetters } from "../client/dead-letters.ts";
import { bytes } from "../client/messages.ts";
import type { QueueClient } from "../client/queue-client.ts";
import { parseNonEmpty } from "./flags.ts";
import { type JsonFlag, printable, printLine, valueFields, write } from "./output.ts";
import type { WithQueue } from "./topics.ts";

interface Flags extends JsonFlag {
  readonly deadLetters?: string;
  readonly group?: string;
  readonly all?: true;
}

/** Longer values are truncated, except in JSON. */
const MAX_VALUE_CHARACTERS = 200;
const ACTIONS = [
  { action: "retry", done: "retried", description: "Run jobs again, in the group that failed." },
  { action: "discard", done: "discarded", description: "Remove dead letters from the list." },
] as const;

export function addDeadLetterCommands(program: Command, withQueue: WithQueue): void {
  const parent = program
    .command("dead-letters")
    .description("List, retry and discard jobs that have used all their attempts.");
  withCommonFlags(parent.command("list <topic>"))
    .description("List the dead letters of a topic's jobs, with their errors.")
    .option("--json", "print one JSON object per line, with full values and stack traces")
    .action((name: string, flags: Flags) => withQueue((queue) => list(queue, name, flags)));
  for (const { action, done, description } of ACTIONS) {
    withCommonFlags(parent.command(`${action} <topic> [ids...]`))
      .description(description)
      .option("--all", `${action} all dead letters instead of the given IDs`)
      .option("--json", "print the result as a JSON object")
      .action(async (name: string, ids: readonly string[], flags: Flags) => {
        if (flags.all ? ids.length > 0 : ids.length === 0)
          throw new Error("give either IDs from `dead-letters list` or --all");
        await withQueue(async (queue) => {
          const result = await deadLettersOf(queue, name, flags)[action](flags.all ? "all" : ids);
          if (result.resolved === 0) await requireKnownNames(queue, flags);
          const printed = printLine(
            flags.json ? JSON.stringify(result) : `${result.resolved} ${done}`,
          );
          if (result.skipped.length === 0) return printed;
          // A closed pipe must not hide the failure.
          await printed.catch(() => {});
          throw new Error(`not found or already resolved: ${result.skipped.join(" ")}`);
        });
      });
  }
}

function withCommonFlags(command: Command): Command {
  return command
    .option("--group <group>", "only the jobs that failed in this group", parseNonEmpty)
    .option("--dead-letters <topic>", "the dead-letter topic (default: TOPIC.dead)");
}

function deadLettersOf(queue: QueueClient, name: string, flags: Flags): DeadLetters<unknown> {
  const { deadLetters: topic, group } = flags;
  return queue.topic(name, bytes()).deadLetters({
    ...(topic !== undefined && { topic }),
    ...(group !== undefined && { group }),
  });
}

/** Throws for a misspelled flag, which must not look like an empty list. */
async function requireKnownNames(queue: QueueClient, { deadLetters, group }: Flags): Promise<void> {
  if (deadLetters !== undefined) await queue.describeTopic(deadLetters);
  if (group !== undefined) await queue.lag(group);
}

async function list(queue: QueueClient, name: string, flags: Flags): Promise<void> {
  let count = 0;
  for await (const letter of deadLettersOf(queue, name, flags).list()) {
    count++;
    await (flags.json ? printLine(toJson(letter)) : write(toText(letter)));
  }
  if (count === 0) await requireKnownNames(queue, flags);
  if (count > 0 || flags.json) return;
  await printLine(`no dead letters of "${name}" in "${flags.deadLetters ?? `${name}.dead`}"`);
}

function toJson(letter: DeadLetter<unknown>): string {
  const { id, valueBytes, keyBytes: _keyBytes, ...fields } = letter;
  return JSON.stringify({ id, ...fields, ...valueFields(valueBytes) });
}

function toText(letter: DeadLetter<unknown>): string {
  const { id, group, attempts, origin, jobId, key, error } = letter;
  const value = valueFields(letter.valueBytes).value ?? "null";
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
