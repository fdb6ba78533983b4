import type { KvStateMachine } from "@quorate/kv";
import type { ReplicationStatus } from "@quorate/replication";
import type { ConsensusNode, NodeMetrics } from "@quorate/replication/driver";
import type { Transport, Unsubscribe } from "@quorate/transport";
import type { TcpTransport, TcpTransportMetrics } from "@quorate/transport/tcp";
import { unsupportedRelease } from "@quorate/runtime/internal";
import { is } from "@quorate/runtime/options/internal";
import { ClusterError } from "../cluster-error.ts";
import { COORDINATION } from "./coordination.ts";
import { environmentOf } from "./environment.ts";
import { NAMES, parseMessage, type Shape } from "./json-message.ts";
import type { Backlog } from "./queue-backlog.ts";

/** Application metrics of a shard. */
export type Numbers = Readonly<Record<string, number>>;

/** A node's status report, sent as JSON over the transport. */
export interface NodeReport<N extends Numbers = Numbers> {
  readonly pid: number;
  /** The node's replica of each shard, in the order of `NodeOptions.shards`. */
  readonly shards: readonly ShardReport<N>[];
  /** The coordination store, and any queue, files and leaderless stores. */
  readonly otherParts: readonly PartReport[];
  /** The revision of the shared configuration that this node last read, if any. */
  readonly configRevision?: number;
  /** Human-readable reasons why the node is not making progress. */
  readonly explain: readonly string[];
  /** The parts in which the node has no vote. Absent if there is none. */
  readonly partsWithoutVote?: readonly string[];
  readonly metrics: {
    readonly transport: Omit<TcpTransportMetrics, "peers">;
    readonly process: { readonly residentBytes: number; readonly cpuSeconds: number };
  };
}

/** The report of one replica of a shard. */
export interface ShardReport<N extends Numbers = Numbers> {
  readonly name: string;
  readonly log: ReplicationStatus;
  /** A consistent summary of the state. It is equal on all replicas with the same applied index. */
  readonly state: StateReport & N;
  readonly metrics: NodeMetrics;
  readonly size?: StoreSize;
}

/** A node's report of a part that is not a shard. */
export interface PartReport {
  readonly name: string;
  /** Absent if the part needs no leader. */
  readonly log?: ReplicationStatus;
  /** Only the queue's leader reports it. */
  readonly backlog?: readonly Backlog[] | undefined;
}

/** An optional part, which may add details to the node's report. */
export interface ReportedPart {
  report?(): (Omit<PartReport, "name"> & { readonly explain: readonly string[] }) | undefined;
}

/** How much of its quota a store uses. */
export interface StoreSize {
  /** The size of the keys and values, including their history. */
  readonly bytes: number;
  readonly quotaBytes: number;
  /** Whether the store rejects writes with `no-space`. */
  readonly isFull: boolean;
}

export interface StateReport {
  readonly appliedIndex: number;
  readonly hash: string;
  readonly keys: number;
  readonly revision: number;
}

/** The sources of a node's report. */
export interface ReportSources {
  readonly shards: ReadonlyMap<string, ConsensusNode<KvStateMachine>>;
  readonly coordination: ConsensusNode<KvStateMachine>;
  readonly optional: ReadonlyMap<string, ReportedPart>;
  readonly config: { readonly seen: unknown };
  readonly partsWithoutVote: () => readonly string[];
  readonly transport: TcpTransport;
  /** Called synchronously with a consistent view of a shard's state. */
  readonly count: (store: KvStateMachine) => Numbers;
}

const PROTOCOL = "quorate/cluster/report";
const NOTHING = new Uint8Array(0);
const REPORT: Shape<NodeReport> = {
  pid: is.integer(),
  shards: is.arrayOf(is.object()),
  explain: NAMES,
  metrics: is.object(),
};

export function serveNodeReports(sources: ReportSources): Unsubscribe {
  return sources.transport.onRequest(PROTOCOL, async () =>
    new TextEncoder().encode(JSON.stringify(await reportOf(sources))),
  );
}

/**
 * Requests a node's report.
 *
 * @throws {TransportError} if the node does not respond in time.
 * @throws {ClusterError} if the report is invalid.
 */
export async function fetchNodeReport<N extends Numbers = Numbers>(
  transport: Transport,
  nodeId: string,
  timeoutMs: number,
): Promise<NodeReport<N>> {
  const response = await transport.request(nodeId, PROTOCOL, NOTHING, { timeoutMs });
  const report = parseMessage<NodeReport<N>>(`the report of ${nodeId}`, response, REPORT);
  if (!report.otherParts) throw new ClusterError("not-ready", unsupportedRelease(nodeId));
  return report;
}

async function reportOf(sources: ReportSources): Promise<NodeReport> {
  const { shards, coordination, config, transport, count } = sources;
  // Gateways export every field as a counter.
  const { peers: _, certificateExpiryTimestampMs: __, ...counters } = transport.metrics();
  const { pid, usage } = environmentOf(transport);
  const reasons = [...shards, [COORDINATION, coordination] as const].flatMap(([name, log]) =>
    [...log.explain(), ...log.machine.explain()].map((reason) => `${name}: ${reason}`),
  );
  const otherParts: PartReport[] = [{ name: COORDINATION, log: coordination.status() }];
  for (const [name, part] of sources.optional) {
    const { explain = [], ...details } = part.report?.() ?? {};
    otherParts.push({ name, ...details });
    reasons.push(...explain.map((reason) => `${name}: ${reason}`));
  }
  const { revision } = (config.seen ?? {}) as { readonly revision?: number };
  const partsWithoutVote = sources.partsWithoutVote();
  return {
    pid,
    shards: await Promise.all([...shards].map(([name, log]) => shardReportOf(name, log, count))),
    otherParts,
    ...(revision !== undefined && { configRevision: revision }),
    explain: [...reasons, ...transport.explain()],
    ...(partsWithoutVote.length > 0 && { partsWithoutVote }),
    metrics: { transport: counters, process: usage() },
  };
}

async function shardReportOf(
  name: string,
  log: ConsensusNode<KvStateMachine>,
  count: ReportSources["count"],
): Promise<ShardReport> {
  const { index, value } = await log.read(
    (store) => {
      const { size: keys, revision } = store;
      return { hash: store.hash(), keys, revision, ...count(store) };
    },
    { consistency: "stale" },
  );
  const state = { appliedIndex: index, ...value } as StateReport & Numbers;
  const { bytes, isFull, settings } = log.machine;
  const size = { bytes, quotaBytes: settings.quotaBytes, isFull };
  return { name, log: log.status(), state, metrics: log.metrics(), size };
}
