import { type Command, Option, timeOf, wholeNumber } from "@quorate/cluster/commands/internal";
import type { StartCluster, UpOptions } from "./up.ts";

const CONSENSUS_NAMES = ["raft", "paxos"];

/** Flags that apply only with `--once`, and only without it. */
const WITH_ONCE = ["json", "orders", "concurrency", "input"];
const WITHOUT_ONCE = ["rate"];

/** Adds `quorate up`, which runs a cluster under load until Ctrl-C, or for one acceptance run. */
export function addUpCommand(program: Command, startCluster: StartCluster): void {
  program
    .command("up")
    .description("Start a cluster, its HTTP gateway and a load of food orders.")
    .addOption(
      new Option(
        "--nodes <count>",
        "number of nodes (default: as in the data directory, or 3)",
      ).choices(["3", "5", "7"]),
    )
    .option(
      "--shards <count>",
      "number of shards (default: as in the data directory, or 3)",
      wholeNumber(1),
    )
    .addOption(
      new Option(
        "--consensus <name>",
        "consensus algorithm (default: as in the data directory, or raft)",
      ).choices(CONSENSUS_NAMES),
    )
    .option("--queue", "create the cluster with a message queue for order events and courier jobs")
    .option("--services <count>", "number of order services", wholeNumber(1), 3)
    .option("--dispatchers <count>", "number of courier dispatchers, 0 to 4", wholeNumber(0), 2)
    .option("--no-live", "disable the live counts")
    .option("--data <directory>", "data directory (default: ./.quorate; --once: a temporary one)")
    .option(
      "--keys <directory>",
      "encrypt the data with the newest key in this directory; see quorate keys",
    )
    .option(
      "--port <number>",
      "gateway port, 0 for any (default: 8080; --once: any)",
      wholeNumber(0),
    )
    .option("--restore <place>", "restore a backup from a directory, or s3://BUCKET/PREFIX")
    .option("--at <time>", "with --restore: use the last backup made by then", timeOf)
    .option("--no-workload", "place no orders except one example")
    .option("--rate <orders>", "orders per second of the steady load", wholeNumber(1), 100)
    .option("--once", "place orders while injecting faults, verify the data, and exit")
    .option("--json", "with --once: print the result as one JSON object")
    .option("--orders <count>", "with --once: number of orders", wholeNumber(1), 20_000)
    .option(
      "--concurrency <callers>",
      "with --once: number of concurrent callers",
      wholeNumber(1),
      64,
    )
    .option(
      "--input <file>",
      "with --once: place the orders of this file, one JSON object per line",
    )
    .option("--seed <text>", "seed for the generated orders", "2026")
    .addHelpText(
      "after",
      `
Examples:
  quorate up                              nodes, order services, a gateway on port 8080, a steady load
  quorate up --nodes 5 --no-workload      five nodes, and only your own requests
  quorate up --nodes 5 --shards 8         eight shards
  quorate up --consensus paxos            use Multi-Paxos instead of Raft
  quorate up --services 5                 five order services behind the gateway
  quorate up --data ./orders --port 9000  choose the data directory and the port
  quorate up --data ./copy --restore backups --port 9001
  quorate up --once                       verify that no order is lost when processes crash
  quorate up --once --json --input orders.jsonl`,
    )
    .action(async (options: UpOptions, command: Command) => {
      const ignored = options.once ? WITHOUT_ONCE : WITH_ONCE;
      for (const name of ignored.filter((each) => command.getOptionValueSource(each) === "cli")) {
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
