import { SupervisedProcess } from "@quorate/cluster";
import { connectCoordination } from "@quorate/cluster/client";
import type { PartStart } from "@quorate/cluster/parts";
import { pipelineProcess } from "@quorate/cluster/stream";
import type { KvClient } from "@quorate/kv";
import type { LiveStatus } from "@quorate/reference-cluster";
import {
  type BookEntry,
  checkCounts,
  collected,
  type ConnectedOrders,
  connectOrders,
  count,
  foundRing,
  foundSettings,
  generateOrders,
  type KilledStreamer,
  liveReport,
} from "@quorate/reference-cluster/internal";
import { PROGRAM } from "@quorate/reference-cluster/process";
import type { Random } from "@quorate/runtime";
import { createTcpTransport, type TcpTransport } from "@quorate/transport/tcp";
import { join } from "node:path";
import { NODE_FLAGS } from "../node-process.ts";
import { pause } from "../pause.ts";
import { disturb, type Disturbances } from "./streamer-faults.ts";
import type { Workload, WorkloadWorld } from "./workload.ts";

const CALLERS = 4;
/** Mean of the pause between two orders of a caller. */
const PAUSE_MS = 50;
const RECOVERY_TIMEOUT_MS = 60_000;
/** The nodes of a chaos run have one shard. */
const RING = foundRing(1);

export interface LiveResult extends Disturbances {
  readonly acknowledged: number;
  readonly unknown: number;
  /** Undefined if the cluster did not recover after healing, so the result is unknown. */
  readonly verdict: KilledStreamer | undefined;
}

/**
 * Runs callers that place orders and the streaming process that counts them. That process is killed
 * and paused in addition to the node faults. By the end it must have counted every order exactly
 * once, with revenue correct to the cent.
 */
export class LiveWorkload implements Workload<LiveResult> {
  readonly #world: WorkloadWorld;
  readonly #random: Random;
  readonly #transport: TcpTransport;
  readonly #connected: ConnectedOrders;
  readonly #coordination: KvClient;
  readonly #streamer: SupervisedProcess;
  readonly #book: BookEntry[] = [];
  readonly #disturbances: Disturbances = { killed: 0, paused: 0 };

  constructor(world: WorkloadWorld) {
    const { clusterId, addresses } = world.cluster;
    const nodes = Object.keys(addresses);
    this.#world = world;
    this.#random = world.random.fork("live");
    this.#transport = createTcpTransport({ nodeId: "orders", clusterId, peers: addresses });
    this.#connected = connectOrders(RING, nodes, this.#transport);
    this.#coordination = connectCoordination(nodes, this.#transport);
    const own = { id: "live", folder: join(world.folder, "live") };
    const start: PartStart = { ...own, clusterId, nodes: addresses, settings: foundSettings(1) };
    const args = ["streamer", JSON.stringify(start)];
    this.#streamer = new SupervisedProcess({
      id: own.id,
      program: PROGRAM,
      args,
      nodeFlags: NODE_FLAGS,
    });
  }

  async run(signal: AbortSignal): Promise<void> {
    await this.#transport.start();
    const callers = Array.from({ length: CALLERS }, (_, at) => this.#place(`o${at + 1}`, signal));
    const random = this.#random.fork("disturb");
    const counting = async (): Promise<void> => {
      await this.#streamer.start();
      await disturb(this.#streamer, this.#disturbances, random, signal);
    };
    await Promise.all([...callers, counting()]);
  }

  async finish(): Promise<LiveResult> {
    const verdict = await this.#verdict().catch((error: unknown) =>
      this.#world.cluster.noteUnavailable(error),
    );
    const [acknowledged, unknown] = [
      count(this.#book, "acknowledged"),
      count(this.#book, "unknown"),
    ];
    return { acknowledged, unknown, ...this.#disturbances, verdict };
  }

  async stop(): Promise<void> {
    this.#streamer.resume(); // a paused process cannot handle the stop request
    await this.#streamer.stop();
    await Promise.all([this.#connected.stop(), this.#coordination.stop()]);
    await this.#transport.stop();
  }

  async #place(name: string, signal: AbortSignal): Promise<void> {
    const random = this.#random.fork(name);
    const requests = generateOrders(name);
    for (let at = 0; !signal.aborted; at++) {
      this.#world.onOperation();
      const id = `${name}-${at}`;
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
    return checkCounts({ live, orders }, this.#book, this.#disturbances.killed, stored);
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
