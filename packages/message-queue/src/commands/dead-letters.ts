// The command `dead-letters`.
import { type JsonFlag, printLine, write } from "@quorate/runtime/command-line/internal";
import type { Command } from "commander";
import type { DeadLetters } from "../client/dead-letters.ts";
import { bytes } from "../client/messages.ts";
import type { QueueClient } from "../client/queue-client.ts";
import { parseNonEmpty } from "./flags.ts";
import { formatLetter, type LetterFilter, requireKnownNames, shownLetter } from "./shown-letter.ts";
import type { WithQueue } from "./topics.ts";

interface Flags extends JsonFlag, LetterFilter {
  readonly all?: true;
  readonly toGroup?: string;
}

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
    const command = withCommonFlags(parent.command(`${action} <topic> [ids...]`));
    if (action === "retry")
      command.option("--to-group <group>", "run the jobs in this group instead", parseNonEmpty);
    command
      .description(description)
      .option("--all", `${action} all dead letters instead of the given IDs`)
      .option("--json", "print the result as a JSON object")
      .action(async (name: string, ids: readonly string[], flags: Flags) => {
        if (flags.all ? ids.length > 0 : ids.length === 0)
          throw new Error("give either IDs from `dead-letters list` or --all");
        await withQueue(async (queue) => {
          const letters = deadLettersOf(queue, name, flags);
          const result = await letters[action](flags.all ? "all" : ids, { toGroup: flags.toGroup });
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

async function list(queue: QueueClient, name: string, flags: Flags): Promise<void> {
  let count = 0;
  for await (const letter of deadLettersOf(queue, name, flags).list()) {
    count++;
    const shown = shownLetter(letter);
    await (flags.json ? printLine(JSON.stringify(shown)) : write(formatLetter(shown)));
  }
  if (count === 0) await requireKnownNames(queue, flags);
  if (count > 0 || flags.json) return;
  await printLine(`no dead letters of "${name}" in "${flags.deadLetters ?? `${name}.dead`}"`);
}
