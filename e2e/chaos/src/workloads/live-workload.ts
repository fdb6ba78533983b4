import { encodePartStart, type PartStart, SupervisedProcess } from "@quorate/cluster/internal";
import { connectCoordination } from "@quorate/cluster/nodes/internal";
import { liveReport, pipelineProcess } from "@quorate/food-ordering/live/internal";
import type { KvClient } from "@quorate/kv";
import type { LiveStatus } from "@quorate/reference-cluster";
import {
  type BookEntry,
  checkCounts,
  collected,
  count,
  generateOrders,
  type KilledStreamer,
} from "@quorate/food-ordering/load/internal";
import {
  type ConnectedOrders,
  connectOrders,
  createShardRing,
  initialSettings,
} from "@quorate/reference-cluster/internal";
import { PROGRAM } from "@quorate/reference-cluster/process/internal";
import type { Random } from "@quorate/runtime";
import { createTcpTransport, type TcpTransport } from "@quorate/transport/tcp";
import { join } from "node:path";
import { pause } from "../pause.ts";
import { type ProcessFaultCounts, runProcessNemesis } from "./process-faults.ts";
import type { Workload, WorkloadContext } from "./workload.ts";

const CLIENTS = 4;
/** Mean pause between a client's orders. */
const PAUSE_MS = 50;
/**
 * A pause of the streaming process can exceed the checkpoint interval, the store's timeout, and the
 * heartbeat timeout after which the process is reported as `silent`.
 */
const FAULTS = { killProbability: 0.5, pausedMs: { min: 200, max: 8_000 } };
const RECOVERY_TIMEOUT_MS = 60_000;
/** The nodes of a chaos run have one shard. */
const RING = createShardRing(1);

export interface LiveResult extends ProcessFaultCounts {
  readonly acknowledged: number;
  readonly unknown: number;
  /** Undefined if the cluster did not recover after healing, so the result is unknown. */
  readonly verdict: KilledStreamer | undefined;
}

/**
 * Runs clients that place orders and the streaming process that counts them. That process is killed
 * and paused in addition to the node faults. By the end it must have counted every order exactly
 * once, with revenue correct to the cent.
 */
export class LiveWorkload implements Workload<LiveResult> {
  readonly #context: WorkloadContext;
  readonly #random: Random;
  readonly #transport: TcpTransport;
  readonly #connected: ConnectedOrders;
  readonly #coordination: KvClient;
  readonly #streamer: SupervisedProcess;
  readonly #book: BookEntry[] = [];
  readonly #faultCounts: ProcessFaultCounts = { killed: 0, paused: 0 };

  constructor(context: WorkloadContext) {
    const { clusterId, addresses } = context.cluster;
    const nodes = Object.keys(addresses);
    this.#context = context;
    this.#random = context.random.fork("live");
    this.#transport = createTcpTransport({ nodeId: "orders", clusterId, peers: addresses });
    this.#connected = connectOrders(RING, nodes, this.#transport);
    this.#coordination = connectCoordination(nodes, this.#transport);
    const identity = { id: "live", directory: join(context.directory, "live") };
    const start: PartStart = {
      ...identity,
      clusterId,
      nodes: addresses,
      settings: initialSettings(1),
    };
    const args = ["streamer", encodePartStart(start)];
    this.#streamer = new SupervisedProcess({
      id: identity.id,
      program: PROGRAM,
      args,
    });
  }

  async run(signal: AbortSignal): Promise<void> {
    await this.#transport.start();
    const clients = Array.from({ length: CLIENTS }, (_, index) =>
      this.#placeOrders(`o${index + 1}`, signal),
    );
    const random = this.#random.fork("disturb");
    const runStreamer = async (): Promise<void> => {
      await this.#streamer.start();
      const nemesis = { ...FAULTS, processes: [this.#streamer], counts: this.#faultCounts, random };
      await runProcessNemesis(nemesis, signal);
    };
    await Promise.all([...clients, runStreamer()]);
  }

  async finish(): Promise<LiveResult> {
    const verdict = await this.#verdict().catch((error: unknown) =>
      this.#context.cluster.recordUnavailable(error),
    );
    const [acknowledged, unknown] = [
      count(this.#book, "acknowledged"),
      count(this.#book, "unknown"),
    ];
    return { acknowledged, unknown, ...this.#faultCounts, verdict };
  }

  async stop(): Promise<void> {
    this.#streamer.resume(); // a paused process cannot handle the stop request
    await this.#streamer.stop();
    await Promise.all([this.#connected.stop(), this.#coordination.stop()]);
    await this.#transport.stop();
  }

  async #placeOrders(name: string, signal: AbortSignal): Promise<void> {
    const random = this.#random.fork(name);
    const requests = generateOrders(name);
    for (let index = 0; !signal.aborted; index++) {
      this.#context.onOperation();
      const id = `${name}-${index}`;
      const request = { ...requests.next().value, reference: id };
      const placement = await this.#connected.orders.put(id, request);
      this.#book.push({ request, isIdempotent: true, outcome: outcomeOf(placement, id) });
      await pause(2 * PAUSE_MS * random.next(), signal);
    }
  }

  async #verdict(): Promise<KilledStreamer> {
    const { stores, orders } = this.#connected;
    for (const kv of [...stores.values(), this.#coordination]) {
      await kv.get("a leader", { timeoutMs: RECOVERY_TIMEOUT_MS });
    }
    const live = async (lastMinutes: number): Promise<LiveStatus> => {
      const process = pipelineProcess(this.#streamer);
      return { process, ...(await liveReport(this.#coordination, lastMinutes)) };
    };
    const stored = await collected(orders.all());
    return checkCounts({ live, orders }, this.#book, this.#faultCounts.killed, stored);
  }
}

type Placement = Awaited<ReturnType<ConnectedOrders["orders"]["put"]>>;

/**
 * Converts a placement to the outcome to record. Order IDs are unique, so an ID conflict would be a
 * bug in the store and is recorded as `failed`.
 */
function outcomeOf(placement: Placement, id: string): BookEntry["outcome"] {
  if ("order" in placement) return { kind: "acknowledged", id };
  if (placement.kind === "unknown" || placement.kind === "rejected") return placement;
  return { kind: "failed", reason: placement.kind };
}
