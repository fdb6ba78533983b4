import { statfs } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import { type Clock, pause, systemClock } from "@quorate/runtime";
import { Listeners, unsupportedRelease, usesSystemPaths } from "@quorate/runtime/internal";
import type { Transport, Unsubscribe } from "@quorate/transport";
import { is, messageOf } from "@quorate/runtime/options/internal";
import { ClusterError } from "../../cluster-error.ts";
import { REPORT_TIMEOUT_MS } from "../node-status.ts";
import type { ClusterHealth } from "../cluster-health.ts";
import type { ProcessEvent } from "../../supervisor/supervised-process.ts";
import type { ClusterDirectory } from "../cluster-directory.ts";
import { environmentOf } from "../environment.ts";
import type { MemberList } from "./member-list.ts";
import { describeDamages, type NodeDamage } from "../node-parts.ts";
import { participantsOf, type WantedChange } from "../plan-change.ts";
import { parseMessage } from "../json-message.ts";

/** The status that a node's process reports, even while the node is not participating. */
export interface ProcessReport {
  readonly pid: number;
  /** The start time of the process. A different value means that it was restarted. */
  readonly startedAtMs: number;
  readonly isUp: boolean;
  /** Why the node is not up. */
  readonly reason?: string;
  /** The lost or corrupt data that the other nodes must restore. */
  readonly damages?: readonly NodeDamage[];
  /** True if the whole data directory was lost, so an automatic repair destroys no evidence. */
  readonly isLost?: boolean;
  /** The last 20 elections that the node won, numbered consecutively. */
  readonly elections?: readonly { readonly number: number; readonly group: string }[];
  /** The usage of the disk that holds the data directory. */
  readonly disk?: { readonly freeBytes: number; readonly totalBytes: number };
}

/** The operations that a node's process offers to gateways. */
export interface ServedProcess {
  report(): Omit<ProcessReport, "pid" | "startedAtMs" | "disk">;
  /** Quarantines the corrupt data and restarts the node, which then receives it from the others. */
  startAgain(): void;
  /** Called when the node has been removed from its cluster. */
  leave(): void;
}

/** Every request returns a report. `rejoin` restarts a node for its repair. */
type ProcessRequest = "report" | "rejoin" | "leave";

const PROTOCOL = "quorate/cluster/process";
const STOP_PROTOCOL = "quorate/cluster/stopping";
const POLL_INTERVAL_MS = 500;
/** Timeout for a repaired node to start. It has little data to read. */
const START_TIMEOUT_MS = 60_000;
/** Time for an operator to start a joining node. */
const JOIN_TIMEOUT_MS = 600_000;

/**
 * Handles the requests of `RemoteNodes`. `directory` is the node's data directory. The returned
 * function tells the gateways that the process stops on request, so its restart is not a crash.
 */
export function serveProcess(
  process: ServedProcess,
  directory: string,
  transport: Transport,
  clock: Clock = systemClock,
): Unsubscribe {
  const { pid, fileSystem } = environmentOf(transport);
  const own = { pid, startedAtMs: clock.wallTime() };
  const gateways = new Set<string>();
  const unsubscribe = transport.onRequest(PROTOCOL, async (from, bytes) => {
    const request = new TextDecoder().decode(bytes);
    if (request === "start-again") throw new ClusterError("not-ready", unsupportedRelease(from));
    gateways.add(from);
    if (request === "rejoin") process.startAgain();
    if (request === "leave") process.leave();
    const disk = usesSystemPaths(fileSystem) ? await diskUsage(directory) : undefined;
    const report: ProcessReport = { ...own, ...process.report(), ...(disk && { disk }) };
    return new TextEncoder().encode(JSON.stringify(report));
  });
  return () => {
    unsubscribe();
    for (const gateway of gateways) {
      try {
        transport.send(gateway, STOP_PROTOCOL, new Uint8Array(0));
      } catch {
        // The gateway has left, or the transport has stopped.
      }
    }
  };
}

function diskUsage(directory: string): Promise<ProcessReport["disk"]> {
  return statfs(directory).then(
    ({ bavail, blocks, bsize }) => ({ freeBytes: bavail * bsize, totalBytes: blocks * bsize }),
    () => undefined, // the directory does not exist yet
  );
}

/** The last known state of a node's process on another machine. */
export class RemoteProcess {
  readonly id: string;
  readonly #transport: Transport;
  readonly #clock: Clock;
  #lastReport: ProcessReport | undefined;
  /** Why the last request failed. While it is set, `#lastReport` is stale. */
  #failure: string | undefined = "the node has not responded yet";
  #restarts = 0;
  #requestedRestarts = 0;
  /** Set from an announced stop until the process's successor responds. */
  #isStopAnnounced = false;
  /** The number of the last election that was emitted as an event. A restart resets it. */
  #lastElection = 0;
  readonly #listeners = new Listeners<[event: ProcessEvent]>();

  constructor(id: string, transport: Transport, clock: Clock) {
    this.id = id;
    this.#transport = transport;
    this.#clock = clock;
  }

  get pid(): number | undefined {
    return this.#lastReport?.pid;
  }

  get isUp(): boolean {
    return this.#failure === undefined && this.#lastReport?.isUp === true;
  }

  /** The number of restarts that polling has observed. */
  get restarts(): number {
    return this.#restarts;
  }

  /** How many of `restarts` followed a stop that the process had announced. */
  get requestedRestarts(): number {
    return this.#requestedRestarts;
  }

  /** Records that the process stops on request. */
  announceStop(): void {
    this.#isStopAnnounced = true;
  }

  /** Why the node is not up, or undefined if it is. */
  get downReason(): string | undefined {
    return this.isUp ? undefined : (this.#failure ?? this.#lastReport?.reason);
  }

  /** The node's lost or corrupt data, if any. Undefined while it does not respond. */
  get halted(): readonly NodeDamage[] | undefined {
    return this.#failure === undefined ? this.#lastReport?.damages : undefined;
  }

  /** True if the node has lost its whole data directory. */
  get isLost(): boolean {
    return this.#failure === undefined && this.#lastReport?.isLost === true;
  }

  get disk(): ProcessReport["disk"] {
    return this.#lastReport?.disk;
  }

  /** Subscribes to the changes that polling finds, like `SupervisedProcess.onEvent`. */
  onEvent(listener: (event: ProcessEvent) => void): () => void {
    return this.#listeners.add(listener);
  }

  /** Sends a request, updates the state from the response and emits events. Never rejects. */
  async look(request: ProcessRequest = "report"): Promise<void> {
    const wasUp = this.isUp;
    const restarts = this.#restarts;
    await this.#send(request);
    if (wasUp && this.#restarts > restarts) {
      this.#listeners.emit({ kind: "ended", reason: "the process was restarted" });
    }
    const isNew = !wasUp || this.#restarts > restarts;
    if (this.isUp && isNew) this.#listeners.emit({ kind: "up", pid: this.pid! });
    if (wasUp && !this.isUp)
      this.#listeners.emit(this.#downEvent(this.downReason ?? "no reason reported"));
    for (const { number, group } of this.#lastReport?.elections ?? []) {
      if (number <= this.#lastElection) continue;
      this.#lastElection = number;
      this.#listeners.emit({ kind: "reported", report: { leads: group } });
    }
  }

  #downEvent(reason: string): ProcessEvent {
    if (this.#failure !== undefined) return { kind: "silent", reason };
    return { kind: this.halted ? "halted" : "ended", reason };
  }

  async #send(request: ProcessRequest): Promise<void> {
    try {
      const bytes = new TextEncoder().encode(request);
      const options = { timeoutMs: REPORT_TIMEOUT_MS };
      const response = await this.#transport.request(this.id, PROTOCOL, bytes, options);
      const report = parseMessage<ProcessReport>("the node's report", response, {
        pid: is.integer(),
        startedAtMs: is.number(),
        isUp: is.boolean,
        damages: is.optional(is.arrayOf(is.object())),
        isLost: is.optional(is.boolean),
      });
      if (this.#lastReport && this.#lastReport.startedAtMs !== report.startedAtMs) {
        this.#restarts++;
        if (this.#isStopAnnounced) this.#requestedRestarts++;
        this.#isStopAnnounced = false;
        this.#lastElection = 0;
      }
      this.#lastReport = report;
      this.#failure = undefined;
    } catch (error) {
      this.#failure = this.#isStopAnnounced ? "it was stopped" : (error as Error).message;
    }
  }

  /** Restarts a repaired node. @throws {ClusterError} `node-failed` if it is not up in a minute. */
  async startAgain(): Promise<void> {
    await this.look("rejoin");
    const endMs = this.#clock.now() + START_TIMEOUT_MS;
    while (!this.isUp) {
      if (this.halted || this.#clock.now() >= endMs) throw this.#startFailure();
      await pause(this.#clock, POLL_INTERVAL_MS, []);
      await this.look();
    }
  }

  #startFailure(): ClusterError {
    return new ClusterError("node-failed", `${this.id} did not start: ${this.downReason}`);
  }

  /**
   * Polls until the node is up.
   *
   * @throws {ClusterError} `node-failed` after `timeoutMs`.
   * @throws the signal's reason if it aborts.
   */
  async untilUp(timeoutMs: number, signal?: AbortSignal): Promise<void> {
    const endMs = this.#clock.now() + timeoutMs;
    for (;;) {
      await this.look();
      if (this.isUp) return;
      if (this.#clock.now() >= endMs) throw this.#startFailure();
      await pause(this.#clock, POLL_INTERVAL_MS, [signal]);
      signal?.throwIfAborted();
    }
  }
}

/**
 * The nodes of a multi-machine cluster, as `MemberChanges` needs them. An operator or service
 * manager starts their processes, so this class waits for a joining node and requests that a
 * leaving node stop.
 */
export class RemoteNodes {
  readonly #members: MemberList;
  readonly #founders: readonly string[];
  readonly #clusterId: string;
  readonly #transport: Transport;
  readonly #clock: Clock;
  readonly #processes = new Map<string, RemoteProcess>();
  /** Nodes that were expected to join but never responded. */
  readonly #absent = new Set<string>();
  readonly #stopping = new AbortController();
  #polling: Promise<void> | undefined;

  constructor(
    { members, founders }: { readonly members: MemberList; readonly founders: readonly string[] },
    clusterId: string,
    transport: Transport,
    clock: Clock = systemClock,
  ) {
    this.#members = members;
    this.#founders = founders;
    this.#clusterId = clusterId;
    this.#transport = transport;
    this.#clock = clock;
  }

  get directory(): ClusterDirectory {
    const { nodeIds, formerIds, change, addedStores } = this.#members.known;
    const known = { path: "", clusterId: this.#clusterId, founders: this.#founders };
    return { ...known, nodeIds, formerIds, change, addedStores, hasStarted: true, settings: {} };
  }

  /** @throws {ClusterError} `not-ready`. */
  async refresh(): Promise<void> {
    await this.#members.read().catch((cause: unknown) => {
      const message = `the list of nodes cannot be read: ${messageOf(cause)}`;
      throw new ClusterError("not-ready", message, { cause });
    });
  }

  /** The processes of the members and of any node that is joining or leaving. */
  get processes(): readonly RemoteProcess[] {
    return participantsOf(this.#members.known).map((id) => this.#processOf(id));
  }

  /** Returns the disk usage that the nodes last reported. */
  async disks(): Promise<NonNullable<ClusterHealth["disks"]>> {
    return this.processes.flatMap(({ id: node, disk }) => (disk ? [{ node, ...disk }] : []));
  }

  /** Returns a description, because only the node's own machine knows the path. */
  directoryOf(id: string): string {
    return `the data directory of ${id}`;
  }

  /**
   * Stores changes to the member list. The address of `newNode` is part of the same write, so a
   * rejected request leaves no address behind.
   */
  async keep(
    { nodeIds, formerIds, ...rest }: Partial<ClusterDirectory>,
    newNode?: WantedChange["newNode"],
  ): Promise<void> {
    // `formerIds` lists names that cannot be used again. A node that never responded has never
    // voted, so its name is not added. One that is already listed stays, because that node may have
    // responded to another gateway.
    const { formerIds: recorded, addresses } = this.#members.known;
    const gone = formerIds?.filter((id) => recorded.includes(id) || !this.#absent.has(id));
    await this.#members.keep({
      ...(nodeIds && { nodeIds }),
      ...(gone && { formerIds: gone }),
      ...("change" in rest && { change: rest.change }),
      ...(newNode && { addresses: { ...addresses, [newNode.id]: newNode.address } }),
    });
  }

  /**
   * Corrects the address of a node that is already joining.
   *
   * @throws {ClusterError} `invalid-option` if `newNode` is missing.
   */
  async expect(newNode: WantedChange["newNode"]): Promise<void> {
    if (!newNode) {
      const message =
        "this cluster runs on several machines: specify the new node's name and address";
      throw new ClusterError("invalid-option", message);
    }
    const { change, addresses } = await this.#members.read();
    const isMoved = !isDeepStrictEqual(addresses[newNode.id], newNode.address);
    if (newNode.id === change?.joins && isMoved) await this.keep({}, newNode);
  }

  /**
   * Waits up to ten minutes for the node to be started.
   *
   * @throws {ClusterError} `node-failed`.
   */
  async start(id: string, signal: AbortSignal): Promise<void> {
    const process = this.#processOf(id);
    try {
      await process.untilUp(JOIN_TIMEOUT_MS, signal);
    } finally {
      if (process.pid === undefined) this.#absent.add(id);
      else this.#absent.delete(id);
    }
    const { halted = [] } = process;
    if (halted.length > 0) throw new ClusterError("node-failed", describeDamages(halted));
  }

  /** Requests that a removed node stop. It is harmless if the request is lost. */
  async end(id: string): Promise<void> {
    await this.#processOf(id).look("leave");
    this.#processes.delete(id);
  }

  /** Polls all nodes twice per second, until `stop`. */
  watch(): void {
    this.#polling = this.#poll();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#polling;
  }

  async #poll(): Promise<void> {
    const unsubscribe = this.#transport.onMessage(STOP_PROTOCOL, (from) =>
      this.#processes.get(from)?.announceStop(),
    );
    while (!this.#stopping.signal.aborted) {
      await Promise.all(this.processes.map((process) => process.look()));
      await pause(this.#clock, POLL_INTERVAL_MS, [this.#stopping.signal]);
    }
    unsubscribe();
  }

  #processOf(id: string): RemoteProcess {
    return this.#processes.getOrInsertComputed(
      id,
      () => new RemoteProcess(id, this.#transport, this.#clock),
    );
  }
}
