import { type Command, Option, timeOf, wholeNumber } from "@quorate/cluster/commands";
import type { StartCluster, UpOptions } from "./up.ts";

const CONSENSUS_NAMES = ["raft", "paxos"];

/** Options that only the one kind of run has. */
const WITH_ONCE = ["json", "orders", "concurrency", "input"];
const WITHOUT_ONCE = ["rate"];

/** `quorate up`: a cluster, its gateway and a load, until Ctrl-C or to the end of one run. */
export function addUpCommand(program: Command, startCluster: StartCluster): void {
  program
    .command("up")
    .description("Start a cluster, its HTTP gateway and a load of food orders.")
    .addOption(
      new Option("--nodes <count>", "how many nodes (default: those of the folder, or 3)").choices([
        "3",
        "5",
        "7",
      ]),
    )
    .option(
      "--shards <count>",
      "over how many groups orders are spread (default: those of the folder, or 3)",
      wholeNumber(1),
    )
    .addOption(
      new Option(
        "--consensus <name>",
        "how replicas agree (default: as the folder's do, or raft)",
      ).choices(CONSENSUS_NAMES),
    )
    .option("--queue", "of a new cluster: orders are events, and couriers jobs")
    .option(
      "--services <count>",
      "over how many order services the gateway balances",
      wholeNumber(1),
      3,
    )
    .option("--dispatchers <count>", "how many line up to send couriers, 0 to 4", wholeNumber(0), 2)
    .option("--no-live", "do not count orders while they come")
    .option("--data <folder>", "where to keep the data (default: ./.quorate; --once: a new folder)")
    .option("--keys <folder>", "encrypt the data by the newest key in it: see quorate keys")
    .option(
      "--port <number>",
      "of the gateway, 0 for any (default: 8080; --once: any)",
      wholeNumber(0),
    )
    .option("--restore <place>", "restore a backup from a directory, or s3://BUCKET/PREFIX")
    .option("--at <time>", "with --restore: use the last backup made by then", timeOf)
    .option("--no-workload", "place no orders except one example")
    .option("--rate <orders>", "orders a second of the steady load", wholeNumber(1), 100)
    .option(
      "--once",
      "place orders, kill two leaders and a service meanwhile, check everything, end",
    )
    .option("--json", "with --once: print the result as one JSON object")
    .option("--orders <count>", "with --once: how many", wholeNumber(1), 20_000)
    .option(
      "--concurrency <callers>",
      "with --once: who place orders at the same time",
      wholeNumber(1),
      64,
    )
    .option("--input <file>", "with --once: place the orders of this file, one JSON object a line")
    .option("--seed <text>", "of the generated orders", "2026")
    .addHelpText(
      "after",
      `
Examples:
  quorate up                              nodes, order services, a gateway on port 8080, a steady load
  quorate up --nodes 5 --no-workload      five nodes, and only your own requests
  quorate up --nodes 5 --shards 8         orders spread over eight groups
  quorate up --consensus paxos            agree by Multi-Paxos in place of Raft
  quorate up --services 5                 five order services behind the gateway
  quorate up --data ./orders --port 9000  keep the data there; it survives a restart
  quorate up --data ./copy --restore backups --port 9001
  quorate up --once                       the acceptance run: kill leaders and a service, lose nothing
  quorate up --once --json --input orders.jsonl`,
    )
    .action(async (options: UpOptions, command: Command) => {
      const idle = options.once ? WITHOUT_ONCE : WITH_ONCE;
      for (const name of idle.filter((each) => command.getOptionValueSource(each) === "cli")) {
        const why = options.once ? "has no effect with --once" : "has an effect only with --once";
        process.stderr.write(`quorate: --${name} ${why}\n`);
      }
      if (options.at !== undefined && options.restore === undefined) {
        process.stderr.write("quorate: --at has an effect only with --restore\n");
      }
      if (options.once) await (await import("./up-once.ts")).upOnce(options, startCluster);
      else await (await import("./up.ts")).up(options, startCluster);
    });
}
