// The commands `topics` and `groups`.
import { type JsonFlag, printLine, printRows } from "@quorate/runtime/command-line/internal";
import type { Command } from "commander";
import type { QueueClient } from "../client/queue-client.ts";
import type { Retention, TopicSettings } from "../core/state.ts";
import { parseInteger, parseLimit } from "./flags.ts";

/** Connects to the queue, calls `use`, and disconnects. */
export type WithQueue = (use: (queue: QueueClient) => Promise<void>) => Promise<void>;

interface SettingFlags {
  readonly partitions?: number;
  readonly maxMessageBytes?: number;
  readonly ageMs?: number | "none";
  readonly bytes?: number | "none";
  readonly byKey?: boolean;
}

export function addTopicCommands(program: Command, withQueue: WithQueue): void {
  const topics = program.command("topics").description("List, create, change and delete topics.");
  topics
    .command("list", { isDefault: true })
    .description("List all topics, with the number of offsets that each retains.")
    .option("--json", "print a JSON array")
    .allowExcessArguments()
    .action((flags: JsonFlag, { args: [unknown] }: Command) => {
      // A misspelled subcommand arrives here, because `list` is the default.
      if (unknown !== undefined)
        throw new Error(`unexpected argument "${unknown}"; see quorate-queue topics --help`);
      return withQueue((queue) => listTopics(queue, flags));
    });
  topics
    .command("describe <topic>")
    .description("Show a topic's settings.")
    .option("--json", "print a JSON object, with the offsets of each partition")
    .action((name: string, flags: JsonFlag) =>
      withQueue((queue) => describeTopic(queue, name, flags)),
    );
  withSettingFlags(topics.command("create <topic>"))
    .description("Create a topic. By default it has one partition and retains all messages.")
    .option("--groups <list>", "groups of workers whose jobs retention spares from the start")
    .action((name: string, { groups, ...flags }: SettingFlags & { readonly groups?: string }) =>
      withQueue(async (queue) => {
        const options = { ...settingsOf(flags, {}), groups: groups?.split(",") };
        const isNew = await queue.createTopic(name, options);
        await printLine(isNew ? `${name} was created` : `${name} already exists and is unchanged`);
      }),
    );
  withSettingFlags(topics.command("change <topic>"))
    .description("Change the given settings of a topic, and leave the others unchanged.")
    .option("--no-by-key", "stop compacting")
    .action(async (name: string, flags: SettingFlags) => {
      if (Object.keys(flags).length === 0)
        throw new Error("give at least one setting to change, such as --age-ms or --bytes");
      await withQueue(async (queue) => {
        const { retention } = await queue.describeTopic(name);
        await queue.changeTopic(name, settingsOf(flags, retention));
        await describeTopic(queue, name, {});
      });
    });
  topics
    .command("delete <topic>")
    .description("Delete a topic and its messages.")
    .action((name: string) => withQueue((queue) => queue.deleteTopic(name)));
}

export function addGroupCommands(program: Command, withQueue: WithQueue): void {
  const groups = program.command("groups").description("Show the lag of groups, or delete one.");
  groups
    .command("list [group]", { isDefault: true })
    .description("List all groups, or the partitions of one group.")
    .option("--json", "print a JSON array")
    .action((name: string | undefined, flags: JsonFlag) =>
      withQueue(async (queue) =>
        name === undefined
          ? printRows(await queue.groups(), flags, "no groups")
          : printRows(await queue.lag(name), flags, "no partitions"),
      ),
    );
  groups
    .command("delete <group>")
    .description("Delete a group's positions and unfinished jobs. It must have no members.")
    .action((name: string) =>
      withQueue(async (queue) => {
        // Throws for a misspelled name, which `deleteGroup` ignores.
        await queue.lag(name);
        await queue.deleteGroup(name);
      }),
    );
}

function withSettingFlags(command: Command): Command {
  return command
    .option("--partitions <count>", "number of partitions; it cannot be lowered", parseInteger)
    .option("--max-message-bytes <bytes>", "maximum size of a message", parseInteger)
    .option("--age-ms <ms>", 'remove messages older than this, or "none"', parseLimit)
    .option("--bytes <bytes>", 'retain about this much per partition, or "none"', parseLimit)
    .option("--by-key", "compact: retain only the latest message of each key");
}

/** Merges the flags into the current retention, because the queue replaces retention as a whole. */
function settingsOf(flags: SettingFlags, current: Retention): TopicSettings {
  const { partitions, maxMessageBytes, ...changes } = flags;
  if (Object.keys(changes).length === 0) return { partitions, maxMessageBytes };
  const rules = Object.entries({ ...current, ...changes });
  const retention = Object.fromEntries(rules.filter(([, value]) => value !== "none"));
  return { partitions, maxMessageBytes, retention };
}

async function listTopics(queue: QueueClient, flags: JsonFlag): Promise<void> {
  const rows = (await queue.topics()).map(({ name, partitions, offsets }) => ({
    name,
    partitions,
    offsets: offsets.reduce((sum, { start, end }) => sum + end - start, 0),
  }));
  await printRows(rows, flags, "no topics");
}

async function describeTopic(queue: QueueClient, name: string, flags: JsonFlag): Promise<void> {
  const topic = await queue.describeTopic(name);
  if (flags.json) return printLine(JSON.stringify(topic));
  const { ageMs = "none", bytes = "none", byKey = false } = topic.retention;
  const row = {
    name,
    partitions: topic.partitions,
    "max-message-bytes": topic.maxMessageBytes,
    "age-ms": ageMs,
    bytes,
    "by-key": byKey,
  };
  await printRows([row], flags, "");
}
