import type { Command } from "commander";
import { isIPv6 } from "node:net";
import { pause, systemClock } from "@quorate/runtime";
import { ClusterError } from "../../cluster-error.ts";
import type { FileFormat } from "../../nodes/machines/cluster-file.ts";
import type { ChangedMembers } from "../../nodes/member-changes.ts";
import type { NodeRepair } from "../../nodes/repair-node.ts";
import type { Alert } from "../core/alert-rules.ts";
import {
  askGateway,
  type GatewayCall,
  gatewayCommand,
  type GatewayOptions,
} from "./ask-gateway.ts";
import { addBackups } from "./backup-commands.ts";
import type { CheckBackup } from "./backups.ts";
import { healthLine } from "./health-line.ts";
import {
  configTable,
  lockTable,
  type ShownLock,
  type ShownStatus,
  statusTables,
} from "./status-tables.ts";
import { asJson, printableStrings, show } from "./terminal.ts";

type Options = GatewayOptions & { readonly json?: true };

/** A repaired node replays its logs, and may have to receive whole shards before it can vote. */
const REPAIR_TIMEOUT_MS = 600_000;
/** A membership change can copy all data, so the limit is a week. Ctrl-C stops waiting earlier. */
const CHANGE_TIMEOUT_MS = 7 * 24 * 3_600_000;
const POLL_INTERVAL_MS = 500;

/** Options for `addClusterCommands`. */
export interface ClusterCommands<Status extends ShownStatus = ShownStatus> {
  /** Format of the cluster file. Its kinds must include `nodes` and `gateways`. */
  readonly format: FileFormat<string>;
  /** Name of a number in each shard's status, such as `keys`. `status` shows it as a column. */
  readonly counted?: string;
  /** Returns additional tables for `status`, given the response to `GET /status`. */
  readonly tables?: (status: Status) => readonly string[];
  /** Throws if `backup restore` must not restore this backup. */
  readonly checkBackup?: CheckBackup | undefined;
}

/** Adds `status`, `config`, `nodes`, `backup` and `locks`, which call the gateway. */
export function addGatewayCommands<Status extends ShownStatus>(
  program: Command,
  { format, counted, tables, checkBackup }: ClusterCommands<Status>,
): void {
  gatewayCommand(program, "status")
    .description("Show whether the cluster is healthy, and list its stores and processes.")
    .option("--json", "print the full status as one JSON object")
    .action(async ({ json, ...gateway }: Options) => {
      const status = await askGateway<Status>(gateway, format, "/status", "shards");
      if (!json)
        print(
          healthLine(printableStrings(status), printableStrings(await alertsOf(gateway, format))),
        );
      show(json, status, (shown) => statusTables(shown, counted, tables?.(shown)));
    });
  addConfig(program, format);
  addNodes(program, format);
  addBackups(program, format, checkBackup);
  gatewayCommand(program, "locks")
    .description("List the locks, with their holders and number of waiters.")
    .option("--json", "print one JSON object")
    .action(async ({ json, ...gateway }: Options) => {
      type Locks = { readonly locks: readonly ShownLock[] };
      const response = await askGateway<Locks>(gateway, format, "/locks", "locks");
      show(json, response, ({ locks }) => lockTable(locks));
    });
}

/** An application's own gateway may serve a status, but no alerts. */
function alertsOf(gateway: GatewayOptions, format: FileFormat<string>): Promise<readonly Alert[]> {
  return askGateway<{ readonly alerts: Alert[] }>(gateway, format, "/alerts", "alerts").then(
    ({ alerts }) => alerts,
    () => [],
  );
}

/** Adds `config`, for the settings that all nodes share in a Paxos register. */
function addConfig(program: Command, format: FileFormat<string>): void {
  const config = program
    .command("config")
    .description("Show or change the settings of a running cluster.");
  const request = async ({ json, ...gateway }: Options, call?: GatewayCall): Promise<void> => {
    show(json, await askGateway<object>(gateway, format, "/config", undefined, call), configTable);
  };
  gatewayCommand(config, "get")
    .description("Show all settings.")
    .option("--json", "print one JSON object")
    .action((options: Options) => request(options));
  gatewayCommand(config, "set")
    .description("Change one setting. Every node sees it within a second.")
    .argument("<name>", "the setting's name, as `config get` prints it")
    .argument("<value>", "the new value, such as true or false")
    .option("--json", "print the resulting settings as one JSON object")
    .action((name: string, value: string, options: Options) =>
      request(options, { method: "PATCH", body: { name, value } }),
    );
}

/** Adds `nodes add`, `remove`, `replace` and `repair`. */
function addNodes(program: Command, format: FileFormat<string>): void {
  const programName = program.name();
  const nodes = program
    .command("nodes")
    .description("Add, remove, replace or repair a node of a running cluster.")
    .addHelpText(
      "after",
      `
Examples:
  ${programName} nodes add          three nodes tolerate one failure, and five tolerate two
  ${programName} nodes replace n2   n2 has lost its disk, or is being retired
  ${programName} nodes remove n5
  ${programName} nodes repair n1    after "${programName} status" reports corrupt data on n1

The cluster keeps serving requests. A change continues if you interrupt the command,
and "${programName} status" shows its progress. Repeating the command before the change
has finished waits for it.`,
    );
  const command = (name: string, description: string): Command =>
    gatewayCommand(nodes, name)
      .description(description)
      .option("--json", "print the result as one JSON object");
  const newNode = [
    "[new-node]",
    "with --config: the new node's name in the cluster file; start it on its machine",
  ] as const;
  const pathOf = (node: string, action: string): string =>
    `/nodes/${encodeURIComponent(node)}/${action}`;
  command("add", "Add a node. It copies the data from the others, then votes.")
    .argument(...newNode)
    .action((newId: string | undefined, options: Options) =>
      changeNodes(options, format, "/nodes", newId),
    );
  command("remove", "Remove a node and stop its process. Its directory is not deleted.")
    .argument("<node>", "the node's name, such as n2")
    .action((node: string, options: Options) =>
      changeNodes(options, format, pathOf(node, "remove")),
    );
  command("replace", "Replace a running or failed node with a new one.")
    .argument("<node>", "the node's name, such as n2")
    .argument(...newNode)
    .action((node: string, newId: string | undefined, options: Options) =>
      changeNodes(options, format, pathOf(node, "replace"), newId),
    );
  command(
    "repair",
    "Restore a node's corrupt data from the others. The corrupt files are not deleted.",
  )
    .argument("<node>", "the node's name, such as n1")
    .action(async (node: string, { json, ...gateway }: Options) => {
      const call = { method: "POST", timeoutMs: REPAIR_TIMEOUT_MS };
      const path = pathOf(node, "repair");
      show(
        json,
        await askGateway<NodeRepair>(gateway, format, path, "setAside", call),
        formatRepair,
      );
    });
}

/** Requests a membership change, and polls the status to print each step as it completes. */
async function changeNodes(
  { json, ...gateway }: Options,
  format: FileFormat<string>,
  path: string,
  newId?: string,
): Promise<void> {
  const body = newId === undefined ? {} : { body: await newNodeAddress(newId, gateway, format) };
  const call = { method: "POST", timeoutMs: CHANGE_TIMEOUT_MS, ...body };
  const result = askGateway<ChangedMembers>(gateway, format, path, "tolerates", call);
  if (json) return print(asJson(await result));
  if (newId !== undefined)
    print(`waiting for ${newId}: start it on its machine, if it is not running yet`);
  let printed = 0;
  const printNew = (steps: readonly string[]): void => {
    printableStrings(steps.slice(printed)).forEach(print);
    printed = Math.max(printed, steps.length);
  };
  const settled = result.then(
    () => true,
    () => true,
  );
  while (
    !(await Promise.race([settled, pause(systemClock, POLL_INTERVAL_MS, []).then(() => false)]))
  ) {
    // A failed poll is ignored, because the change request reports its own errors.
    const status = askGateway<ShownStatus>(gateway, format, "/status", "shards");
    printNew((await status.catch(() => undefined))?.change?.steps ?? []);
  }
  const { steps, ...rest } = await result;
  printNew(steps);
  print(formatChange(printableStrings(rest)));
}

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}

/** Looks up the joining node in the cluster file, and returns the request body that names it. */
async function newNodeAddress(
  id: string,
  { config }: GatewayOptions,
  format: FileFormat<string>,
): Promise<object> {
  if (config === undefined) {
    throw new ClusterError("invalid-option", `--config is required to find the address of ${id}`);
  }
  const { readClusterFile } = await import("../../nodes/machines/cluster-file.ts");
  const { findOwn } = await import("../../nodes/machines/own-process.ts");
  const nodes = (await readClusterFile(config, format)).places["nodes"] ?? {};
  const { host, port } = nodes[await findOwn("nodes", nodes, id)]!;
  return { id, address: `${isIPv6(host) ? `[${host}]` : host}:${port}` };
}

function formatChange({ nodeIds, tolerates, leftBehind }: Omit<ChangedMembers, "steps">): string {
  const count = nodeIds.length === 1 ? "one node" : `${nodeIds.length} nodes`;
  const loss = tolerates === 0 ? "no loss" : `the loss of ${tolerates}`;
  const lines = [`The cluster has ${count}, ${nodeIds.join(", ")}, and tolerates ${loss}.`];
  if (leftBehind !== undefined) lines.push(`This directory can be deleted:\n  ${leftBehind}`);
  return lines.join("\n");
}

function formatRepair({ nodeId, setAside, admitted }: NodeRepair): string {
  const lines = [`${nodeId} has rejoined the cluster; the other nodes send it the missing data.`];
  if (admitted.length > 0) lines.push(`It votes again in ${admitted.join(", ")}.`);
  if (setAside.length > 0) lines.push("The corrupt data can be deleted:");
  return [...lines, ...setAside.map((directory) => `  ${directory}`)].join("\n");
}
