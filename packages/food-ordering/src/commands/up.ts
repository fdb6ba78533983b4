import { ClusterError } from "@quorate/cluster";
import { stopSignal } from "@quorate/cluster/internal";
import { dashboardLink, showRedrawn } from "@quorate/cluster/commands/internal";
import { systemClock } from "@quorate/runtime";
import { colored } from "@quorate/runtime/command-line/internal";
import type { RunningCluster, StartOptions } from "../running-cluster.ts";
import { Workload } from "../load/workload.ts";
import { generateOrders } from "../load/order-generator.ts";
import { EXAMPLE_ORDER, exampleCommands, plainLine, screen, type ViewState } from "./screen.ts";

/** Starts the cluster that `quorate up` drives. */
export type StartCluster = (options: StartOptions) => Promise<RunningCluster>;

/** The parsed flags of `quorate up`. */
export interface UpOptions extends Omit<StartOptions, "directory" | "nodes" | "isDemo"> {
  readonly nodes?: string;
  readonly data?: string;
  readonly workload: boolean;
  readonly rate: number;
  readonly once?: true;
  readonly json?: true;
  readonly orders: number;
  readonly concurrency: number;
  readonly input?: string;
  readonly seed: string;
}

/** Selects the flags that configure the cluster. The others configure the load. */
export function clusterOptions(flags: UpOptions, directory: string): StartOptions {
  const { shards, consensus, queue, restore, at, services, dispatchers, live, keys, port } = flags;
  const nodes = flags.nodes === undefined ? undefined : Number(flags.nodes);
  const options = {
    nodes,
    shards,
    consensus,
    queue,
    restore,
    at,
    services,
    dispatchers,
    live,
    keys,
    port,
  };
  return { ...options, directory };
}

const DATA_DIRECTORY = ".quorate";
const VIEW = { screen, line: plainLine, redrawMs: 250, lineMs: 5_000 };

/** Runs `quorate up`: the cluster, a steady load and the live view, until Ctrl-C. */
export async function up(options: UpOptions, startCluster: StartCluster): Promise<void> {
  const stop = stopSignal();
  const cluster = await startCluster({
    ...clusterOptions(options, options.data ?? DATA_DIRECTORY),
    isDemo: true,
  });
  try {
    await reportCorruptNodes(cluster);
    const exampleId = await placeExample(cluster);
    const workload = options.workload ? workloadOf(cluster, options) : undefined;
    try {
      if (!process.stdout.isTTY) {
        const lines = [
          `See it in a browser: ${dashboardLink(`${cluster.url}/`, cluster)}`,
          ...exampleCommands(cluster.url, exampleId),
        ];
        process.stdout.write(`${lines.join("\n")}\n`);
      }
      await showRedrawn(
        process.stdout,
        VIEW,
        () => readViewState(cluster, exampleId, workload),
        stop,
      );
    } finally {
      await workload?.[Symbol.asyncDispose]();
    }
  } finally {
    await cluster.stop();
  }
  if (process.stdout.isTTY) {
    process.stdout.write(
      `The data is in ${cluster.dataDirectory}; run the same command to resume.\n`,
    );
  }
  stop.ignore();
}

/** Prints corrupt nodes above the live view, whose lines are too short for the explanation. */
async function reportCorruptNodes(cluster: RunningCluster): Promise<void> {
  for (const { id, damages, reason } of (await cluster.status()).nodes) {
    if (!damages) continue;
    process.stderr.write(
      `${colored("red", "quorate:", process.stderr)} ${id} cannot vote or serve requests: ${reason}\n`,
    );
  }
}

function workloadOf({ url }: RunningCluster, { seed, rate }: UpOptions): Workload {
  return new Workload(url, generateOrders(seed), rate, systemClock);
}

async function readViewState(
  cluster: RunningCluster,
  exampleId: string,
  workload: Workload | undefined,
): Promise<ViewState> {
  const { url, dataDirectory } = cluster;
  const link = dashboardLink(`${url}/`, cluster);
  const state = { url, link, dataDirectory, exampleId, traffic: cluster.traffic() };
  const status = await cluster.status();
  return workload ? { ...state, status, workload: workload.counts } : { ...state, status };
}

/** Places the order that the example commands read. A restart reuses the same order. */
async function placeExample({ orders }: RunningCluster): Promise<string> {
  const placement = await orders.place(EXAMPLE_ORDER, "example");
  if ("order" in placement) return placement.order.id;
  throw new ClusterError("not-ready", `the example order was not placed: ${placement.kind}`);
}
