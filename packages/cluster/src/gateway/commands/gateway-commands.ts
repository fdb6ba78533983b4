import type { Command } from "commander";
import { isIPv6 } from "node:net";
import { pause, systemClock } from "@quorate/runtime";
import { ClusterError } from "../../cluster-error.ts";
import type { FileFormat } from "../../nodes/machines/cluster-file.ts";
import type { ChangedMembers } from "../../nodes/member-changes.ts";
import type { NodeRepair } from "../../nodes/repair-node.ts";
import {
  askGateway,
  type GatewayCall,
  gatewayCommand,
  type GatewayOptions,
} from "./ask-gateway.ts";
import { addBackups } from "./backup-commands.ts";
import {
  configTable,
  lockTable,
  type ShownLock,
  type ShownStatus,
  statusTables,
} from "./status-tables.ts";
import { asJson, printable, show } from "./terminal.ts";

type Options = GatewayOptions & { readonly json?: true };

/** The node reads its logs again, and may be sent all that a shard holds before it votes there. */
const REPAIR_TIMEOUT_MS = 600_000;
/** As long as it takes to send all data: whoever waits no longer presses Ctrl-C. */
const CHANGE_TIMEOUT_MS = 7 * 24 * 3_600_000;
const LOOK_EVERY_MS = 500;

/** What the commands of a cluster have to know of it. */
export interface ClusterCommands<Status extends ShownStatus = ShownStatus> {
  /** Of its file, whose kinds are `nodes`, `gateways` and others. */
  readonly format: FileFormat<string>;
  /** What a shard counts, as its status names it: `status` has a column of it. */
  readonly counted?: string;
  /** More tables for `status`, from the gateway's answer. */
  readonly tables?: (status: Status) => readonly string[];
}

/** `status`, `config`, `nodes`, `backup` and `locks`: for a cluster that runs, by its gateway. */
export function addGatewayCommands<Status extends ShownStatus>(
  program: Command,
  { format, counted, tables }: ClusterCommands<Status>,
): void {
  gatewayCommand(program, "status")
    .description("Show the shards, the nodes and the services of a cluster that runs.")
    .option("--json", "print all that its gateway knows as one JSON object")
    .action(async ({ json, ...gateway }: Options) => {
      const status = await askGateway<Status>(gateway, format, "/status", "shards");
      show(json, status, (shown) => statusTables(shown, counted, tables?.(shown)));
    });
  addConfig(program, format);
  addNodes(program, format);
  addBackups(program, format);
  gatewayCommand(program, "locks")
    .description("List the locks of a cluster that runs: who holds each, and how many wait.")
    .option("--json", "print them as one JSON object")
    .action(async ({ json, ...gateway }: Options) => {
      type Locks = { readonly locks: readonly ShownLock[] };
      const answer = await askGateway<Locks>(gateway, format, "/locks", "locks");
      show(json, answer, ({ locks }) => lockTable(locks));
    });
}

/** `config`: the configuration that all nodes share, in a Paxos register. */
function addConfig(program: Command, format: FileFormat<string>): void {
  const config = program
    .command("config")
    .description("Show or change the configuration of a cluster that runs.");
  const ask = async ({ json, ...gateway }: Options, call?: GatewayCall): Promise<void> => {
    type Config = { readonly revision: number };
    show(json, await askGateway<Config>(gateway, format, "/config", "revision", call), configTable);
  };
  gatewayCommand(config, "get")
    .description("Show it.")
    .option("--json", "as one JSON object")
    .action((options: Options) => ask(options));
  gatewayCommand(config, "set")
    .description("Change one setting; every node sees it within a second.")
    .argument("<name>", "as get shows it")
    .argument("<value>", "such as true or false")
    .option("--json", "show what it is then, as one JSON object")
    .action((name: string, value: string, options: Options) =>
      ask(options, { method: "PATCH", body: { name, value } }),
    );
}

/** `nodes`: which nodes a cluster has, and what can be done for a single one. */
function addNodes(program: Command, format: FileFormat<string>): void {
  const own = program.name();
  const nodes = program
    .command("nodes")
    .description("Add, remove, replace or repair a node of a cluster that runs.")
    .addHelpText(
      "after",
      `
Examples:
  ${own} nodes add          three nodes tolerate the loss of one; two more, of two
  ${own} nodes replace n2   its disk is gone, or shall be switched off
  ${own} nodes remove n5
  ${own} nodes repair n1    after "${own} status" has shown that n1 is damaged

The cluster serves meanwhile. What a command has begun goes on without it, as
"${own} status" shows; until it is done, the same command waits for its end.`,
    );
  const command = (name: string, description: string): Command =>
    gatewayCommand(nodes, name)
      .description(description)
      .option("--json", "print what was done as one JSON object");
  const newNode = [
    "[new-node]",
    "with --config: who joins, as the file has it; you start it on its machine",
  ] as const;
  const pathOf = (node: string, action: string): string =>
    `/nodes/${encodeURIComponent(node)}/${action}`;
  command("add", "Start another node; it gets its data from the others, and votes.")
    .argument(...newNode)
    .action((joins: string | undefined, options: Options) =>
      changeNodes(options, format, "/nodes", joins),
    );
  command("remove", "Take a node out, and end its process; its folder is kept.")
    .argument("<node>", "such as n2")
    .action((node: string, options: Options) =>
      changeNodes(options, format, pathOf(node, "remove")),
    );
  command("replace", "Put a new node in the place of one, dead or alive.")
    .argument("<node>", "such as n2")
    .argument(...newNode)
    .action((node: string, joins: string | undefined, options: Options) =>
      changeNodes(options, format, pathOf(node, "replace"), joins),
    );
  command(
    "repair",
    "Give a damaged node its data again, from the others; the damaged files are kept.",
  )
    .argument("<node>", "such as n1")
    .action(async (node: string, { json, ...gateway }: Options) => {
      const call = { method: "POST", timeoutMs: REPAIR_TIMEOUT_MS };
      const path = pathOf(node, "repair");
      show(json, await askGateway<NodeRepair>(gateway, format, path, "setAside", call), repaired);
    });
}

/** Changes the members, and prints each step when it is done. */
async function changeNodes(
  { json, ...gateway }: Options,
  format: FileFormat<string>,
  path: string,
  joins?: string,
): Promise<void> {
  const body = joins === undefined ? {} : { body: await joining(joins, gateway, format) };
  const call = { method: "POST", timeoutMs: CHANGE_TIMEOUT_MS, ...body };
  const asked = askGateway<ChangedMembers>(gateway, format, path, "tolerates", call);
  if (json) return print(asJson(await asked));
  if (joins !== undefined)
    print(`waiting for ${joins}: start it on its machine, if it does not run`);
  let printed = 0;
  const printNew = (steps: readonly string[]): void => {
    printable(steps.slice(printed)).forEach(print);
    printed = Math.max(printed, steps.length);
  };
  const over = asked.then(
    () => true,
    () => true,
  );
  while (!(await Promise.race([over, pause(systemClock, LOOK_EVERY_MS, []).then(() => false)]))) {
    // Whatever is wrong, the change itself says.
    const status = askGateway<ShownStatus>(gateway, format, "/status", "shards");
    printNew((await status.catch(() => undefined))?.change?.steps ?? []);
  }
  const { steps, ...rest } = await asked;
  printNew(steps);
  print(changed(printable(rest)));
}

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}

/** Where the file has the node that joins. */
async function joining(
  id: string,
  { config }: GatewayOptions,
  format: FileFormat<string>,
): Promise<object> {
  if (config === undefined) {
    throw new ClusterError("invalid-option", `--config is missing: it says where ${id} is`);
  }
  const { findOwn, readClusterFile } = await import("../../nodes/machines/index.ts");
  const nodes = (await readClusterFile(config, format)).places["nodes"] ?? {};
  const { host, port } = nodes[await findOwn("nodes", nodes, id)]!;
  return { id, address: `${isIPv6(host) ? `[${host}]` : host}:${port}` };
}

function changed({ nodeIds, tolerates, leftBehind }: Omit<ChangedMembers, "steps">): string {
  const count = nodeIds.length === 1 ? "one node" : `${nodeIds.length} nodes`;
  const loss = tolerates === 0 ? "no loss" : `the loss of ${tolerates}`;
  const lines = [`The cluster has ${count}, ${nodeIds.join(", ")}, and tolerates ${loss}.`];
  if (leftBehind !== undefined) lines.push(`This may be removed:\n  ${leftBehind}`);
  return lines.join("\n");
}

function repaired({ nodeId, setAside, admitted }: NodeRepair): string {
  const lines = [`${nodeId} takes part again; the others send it what it lacks.`];
  if (admitted.length > 0) lines.push(`It votes again in ${admitted.join(", ")}.`);
  if (setAside.length > 0) lines.push("The damaged data may be removed:");
  return [...lines, ...setAside.map((folder) => `  ${folder}`)].join("\n");
}
