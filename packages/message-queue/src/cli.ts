/**
 * The command `quorate-queue`.
 *
 * @packageDocumentation
 */
import type { TcpAddress } from "@quorate/transport/tcp";
import { Command, InvalidArgumentError, Option } from "commander";
import { sharedController } from "./client/leader-link.ts";
import { connectMessageQueue, type QueueClient } from "./client/queue-client.ts";
import { consume, type ConsumeFlags, printable, produce } from "./commands/lines.ts";
import { type NetworkFlags, serve, type ServeFlags, startTransport } from "./commands/serve.ts";
import type { Retention } from "./core/state.ts";
import { ONLY_NODE } from "./message-queue.ts";
import { hasCode } from "./queue-error.ts";

const EXIT_FAILED = 2;
const NODES = `${ONLY_NODE}=127.0.0.1:9192`;
/** Longer than an election. */
const TIMEOUT_MS = 5_000;
const EXAMPLES = `
  quorate-queue serve
  quorate-queue topics create orders --partitions 4
  echo '{"dish":"Ramen"}' | quorate-queue produce orders
  quorate-queue consume orders --group kitchen`;

type WithQueue = (use: (queue: QueueClient) => Promise<void>) => Promise<void>;
interface Shown {
  readonly json?: true;
}

/** Runs the command that `argv` (as of `process.argv`) asks for, and sets `process.exitCode`. */
export async function runCommandLine(argv: readonly string[]): Promise<void> {
  const program = new Command("quorate-queue")
    .description("Run a message queue that Kafka's clients can use, and look into it.")
    .exitOverride((end) => process.exit(end.exitCode === 0 ? 0 : EXIT_FAILED))
    .configureHelp({ showGlobalOptions: true })
    .addOption(
      new Option("--nodes <list>", "where nodes listen for each other and these commands")
        .argParser(nodesOf)
        .default(nodesOf(NODES), NODES)
        .env("QUORATE_QUEUE_NODES"),
    )
    .option("--name <name>", "of this node; or what the certificate of a command names")
    .option("--ca <file>", "for TLS: who has signed all certificates")
    .option("--cert <file>", "this process's certificate")
    .option("--key <file>", "its key")
    .addHelpText("after", EXAMPLES);
  const withQueue: WithQueue = async (use) => {
    const flags = program.opts<NetworkFlags>();
    const transport = await startTransport(flags);
    try {
      await using queue = connectMessageQueue(
        { nodes: Object.keys(flags.nodes), timeoutMs: TIMEOUT_MS },
        { transport },
      );
      await use(queue);
    } finally {
      await transport.stop();
    }
  };
  program
    .command("serve")
    .description("Run a node, until Ctrl-C.")
    .option("--data <folder>", "where it keeps everything", "queue-data")
    .option("--port <port>", "for Kafka's clients", wholeOf, 9_092)
    .option("--host <host>", "on which it listens for them", "127.0.0.1")
    .option("--advertise <host:port>", "where they are told to find it", addressOf)
    .option("--users <file>", "who of them may connect: NAME:PASSWORD a line")
    .option("--insecure", "listen beyond loopback without TLS and users")
    .option("--partitions <count>", "of topics that they make by using them", wholeOf, 1)
    .action((_, command: Command) => serve(command.optsWithGlobals<ServeFlags>(), interruption()));
  addTopics(program.command("topics").description("List, create and delete topics."), withQueue);
  addMessages(program, withQueue);
  addGroups(program.command("groups").description("Show how far groups are behind."), withQueue);
  process.stdout.on("error", () => {}); // whoever has written is told
  try {
    await program.parseAsync(argv);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EPIPE") return;
    console.error(`quorate-queue: ${printable((error as Error).message)}`);
    if (hasCode(error, "unavailable"))
      console.error("Does `quorate-queue serve` run, at the addresses of --nodes?");
    process.exitCode = EXIT_FAILED;
  }
}

function addTopics(topics: Command, withQueue: WithQueue): void {
  topics
    .command("list", { isDefault: true })
    .description("Show all, with how many offsets they keep.")
    .option("--json", "as one JSON array")
    .action((shown: Shown) =>
      withQueue(async (queue) => {
        const rows = (await queue.topics()).map(({ name, partitions, offsets }) => ({
          name,
          partitions,
          offsets: offsets.reduce((sum, { start, end }) => sum + end - start, 0),
        }));
        show(rows, shown);
      }),
    );
  topics
    .command("create <topic>")
    .description("Make one. It keeps all messages, unless it is told otherwise.")
    .option("--partitions <count>", "so many members of a group can read at once", wholeOf, 1)
    .option("--age-ms <ms>", "remove messages that are so old", wholeOf)
    .option("--bytes <bytes>", "remove the oldest of a partition beyond so many", wholeOf)
    .option("--by-key", "remove those whose key has a later one")
    .action(
      (name: string, { partitions, ...retention }: Retention & { readonly partitions: number }) =>
        withQueue(async (queue) => {
          const isNew = await queue.createTopic(name, { partitions, retention });
          console.log(isNew ? `${name} was created` : `${name} exists, and stays as it is`);
        }),
    );
  topics
    .command("delete <topic>")
    .description("Delete one, with its messages.")
    .action((name: string) => withQueue((queue) => queue.deleteTopic(name)));
}

function addMessages(program: Command, withQueue: WithQueue): void {
  program
    .command("produce <topic>")
    .description("Publish each line of the standard input.")
    .option("--key-separator <text>", "what is before it in a line is the key")
    .action((name: string, { keySeparator }: { readonly keySeparator?: string }) =>
      withQueue(async (queue) =>
        console.log(`${await produce(queue, name, process.stdin, keySeparator)} stored`),
      ),
    );
  program
    .command("consume <topic>")
    .description("Print the messages that are there, a line each.")
    .option("--follow", "and those that come, until Ctrl-C")
    .option("--group <group>", "follow as a member of a group, from where that was")
    .addOption(
      new Option("--from <where>", "to begin").choices(["earliest", "latest"]).default("earliest"),
    )
    .option("--json", "with keys, headers and offsets")
    .action((name: string, flags: ConsumeFlags) =>
      withQueue((queue) => consume(queue, name, flags, interruption())),
    );
}

function addGroups(groups: Command, withQueue: WithQueue): void {
  groups
    .command("list [group]", { isDefault: true })
    .description("Show all, or the partitions of one.")
    .option("--json", "as one JSON array")
    .action((name: string | undefined, shown: Shown) =>
      withQueue(async (queue) =>
        show(await (name === undefined ? queue.groups() : queue.lag(name)), shown),
      ),
    );
  groups
    .command("delete <group>")
    .description("Forget where one was.")
    .action((name: string) => withQueue((queue) => queue.deleteGroup(name)));
}

function show(rows: readonly object[], { json }: Shown): void {
  if (json) return console.log(printable(JSON.stringify(rows)));
  if (!rows[0]) return console.log("there are none");
  const lines = [
    Object.keys(rows[0]),
    ...rows.map((row) => Object.values(row).map((cell) => printable(String(cell)))),
  ];
  const widths = lines[0]!.map((_, at) =>
    lines.reduce((most, line) => Math.max(most, line[at]!.length), 0),
  );
  for (const line of lines)
    console.log(
      line
        .map((cell, at) => cell.padEnd(widths[at]!))
        .join("  ")
        .trimEnd(),
    );
}

/** A second Ctrl-C ends the process at once. */
function interruption(): AbortSignal {
  const controller = sharedController();
  for (const name of ["SIGINT", "SIGTERM"]) process.once(name, () => controller.abort());
  return controller.signal;
}

function wholeOf(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError("It must be a whole number.");
  return Number(text);
}

function addressOf(text: string): TcpAddress {
  const [, host, port] = /^\[?(.+?)\]?:(\d+)$/.exec(text) ?? [];
  if (!host) throw new InvalidArgumentError("An address is HOST:PORT.");
  return { host, port: Number(port) };
}

function nodesOf(text: string): NetworkFlags["nodes"] {
  const entries = text.split(",").map((each) => {
    const [name, address] = each.trim().split("=");
    if (!name || !address)
      throw new InvalidArgumentError("It must be NAME=HOST:PORT,NAME=HOST:PORT,…");
    return [name, addressOf(address)] as const;
  });
  return Object.fromEntries(entries);
}
