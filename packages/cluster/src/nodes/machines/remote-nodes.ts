import { statfs } from "node:fs/promises";
import { type Clock, Listeners, pause, systemClock } from "@quorate/runtime";
import type { Transport, Unsubscribe } from "@quorate/transport";
import { ClusterError } from "../../cluster-error.ts";
import type { ClusterHealth } from "../cluster-health.ts";
import type { Log } from "../../supervisor/log.ts";
import type { ProcessEvent } from "../../supervisor/supervised-process.ts";
import type { ClusterFolder } from "../cluster-folder.ts";
import type { MemberChanges } from "../member-changes.ts";
import type { MemberList } from "./member-list.ts";
import { damagesInWords, type NodeDamage } from "../node-parts.ts";
import type { WantedChange } from "../plan-change.ts";

/** What the process of a node says of itself, also while the node takes part in nothing. */
export interface ProcessReport {
  readonly pid: number;
  /** Another number is another life of the process. */
  readonly startedAtMs: number;
  readonly isUp: boolean;
  /** Why it is not up. */
  readonly reason?: string;
  /** What was lost or damaged: the others have to give it back. */
  readonly damages?: readonly NodeDamage[];
  /** Its folder is empty, and was not: there is nothing that could be looked at before it is repaired. */
  readonly isLost?: boolean;
  /** The last twenty groups that it was elected in, by their numbers. */
  readonly elections?: readonly { readonly number: number; readonly group: string }[];
  /** That of its data. */
  readonly disk?: { readonly freeBytes: number; readonly totalBytes: number };
}

/** The process of a node as it sees itself. */
export interface ServedProcess {
  report(): Omit<ProcessReport, "pid" | "startedAtMs" | "disk">;
  /** Sets aside what is damaged, and starts with what the others will send. */
  startAgain(): void;
  /** The node was taken out of its cluster. */
  leave(): void;
}

type ProcessRequest = "report" | "start-again" | "leave";

const PROTOCOL = "quorate/cluster/process";
const LOOK_EVERY_MS = 500;
const REPORT_TIMEOUT_MS = 1_000;
/** One that joins, or is repaired, has little to read. */
const START_TIMEOUT_MS = 60_000;
const REPAIR_EVERY_MS = 5_000;
/** For whoever has to start it by hand. */
const JOIN_TIMEOUT_MS = 600_000;

/** Answers what `RemoteNodes` asks. `directory`: of the node's data. */
export function serveProcess(
  process: ServedProcess,
  directory: string,
  transport: Transport,
  clock: Clock = systemClock,
): Unsubscribe {
  const own = { pid: globalThis.process.pid, startedAtMs: clock.wallTime() };
  return transport.onRequest(PROTOCOL, async (_from, bytes) => {
    const request = new TextDecoder().decode(bytes) as ProcessRequest;
    if (request === "start-again") process.startAgain();
    if (request === "leave") process.leave();
    const disk = await statfs(directory).then(
      ({ bavail, blocks, bsize }) => ({ freeBytes: bavail * bsize, totalBytes: blocks * bsize }),
      () => undefined, // it is not there yet
    );
    const report: ProcessReport = { ...own, ...process.report(), ...(disk && { disk }) };
    return new TextEncoder().encode(JSON.stringify(report));
  });
}

/** The process of a node on another machine, as it was when it last answered. */
export class RemoteProcess {
  readonly id: string;
  readonly #transport: Transport;
  readonly #clock: Clock;
  #seen: ProcessReport | undefined;
  #failure: string | undefined = "it has not answered yet";
  #restarts = 0;
  #lastElection = 0;
  readonly #listeners = new Listeners<[event: ProcessEvent]>();

  constructor(id: string, transport: Transport, clock: Clock) {
    this.id = id;
    this.#transport = transport;
    this.#clock = clock;
  }

  get pid(): number | undefined {
    return this.#seen?.pid;
  }

  get isUp(): boolean {
    return this.#failure === undefined && this.#seen?.isUp === true;
  }

  /** How often it was seen to be another process than before. */
  get restarts(): number {
    return this.#restarts;
  }

  get lastWords(): string | undefined {
    return this.isUp ? undefined : (this.#failure ?? this.#seen?.reason);
  }

  /** What it lost, or has damaged. */
  get halted(): readonly NodeDamage[] | undefined {
    return this.#seen?.damages;
  }

  /** Whether it has nothing left that a repair would set aside. */
  get isLost(): boolean {
    return this.#failure === undefined && this.#seen?.isLost === true;
  }

  get disk(): ProcessReport["disk"] {
    return this.#seen?.disk;
  }

  /** Told of what a look finds changed, as of a process that is supervised here. */
  onEvent(listener: (event: ProcessEvent) => void): () => void {
    return this.#listeners.add(listener);
  }

  /** Never rejects. */
  async look(request: ProcessRequest = "report"): Promise<void> {
    const [wasUp, restarts] = [this.isUp, this.#restarts];
    await this.#ask(request);
    if (wasUp && this.#restarts > restarts) {
      this.#listeners.emit({ kind: "ended", reason: "it was started again" });
    }
    const isNew = !wasUp || this.#restarts > restarts;
    if (this.isUp && isNew) this.#listeners.emit({ kind: "up", pid: this.pid! });
    if (wasUp && !this.isUp) this.#listeners.emit(this.#endOf(this.lastWords ?? "it says nothing"));
    for (const { number, group } of this.#seen?.elections ?? []) {
      if (number <= this.#lastElection) continue;
      this.#lastElection = number;
      this.#listeners.emit({ kind: "reported", report: { leads: group } });
    }
  }

  #endOf(reason: string): ProcessEvent {
    if (this.#failure !== undefined) return { kind: "silent", reason };
    return { kind: this.halted ? "halted" : "ended", reason };
  }

  async #ask(request: ProcessRequest): Promise<void> {
    try {
      const asked = new TextEncoder().encode(request);
      const options = { timeoutMs: REPORT_TIMEOUT_MS };
      const answer = await this.#transport.request(this.id, PROTOCOL, asked, options);
      const report = JSON.parse(new TextDecoder().decode(answer)) as ProcessReport;
      if (this.#seen && this.#seen.startedAtMs !== report.startedAtMs) {
        this.#restarts++;
        this.#lastElection = 0;
      }
      this.#seen = report;
      this.#failure = undefined;
    } catch (error) {
      this.#failure = (error as Error).message;
    }
  }

  /** @throws {ClusterError} `node-failed`: it is not up after a minute. */
  async startAgain(): Promise<void> {
    await this.look("start-again");
    await this.untilUp(START_TIMEOUT_MS);
  }

  /** @throws {ClusterError} `node-failed`. @throws the signal's reason. */
  async untilUp(timeoutMs: number, signal?: AbortSignal): Promise<void> {
    const endMs = this.#clock.now() + timeoutMs;
    for (;;) {
      await this.look();
      if (this.isUp) return;
      if (this.#clock.now() >= endMs) {
        throw new ClusterError("node-failed", `${this.id} did not start: ${this.lastWords}`);
      }
      await pause(this.#clock, LOOK_EVERY_MS, [signal]);
      signal?.throwIfAborted();
    }
  }
}

/**
 * The nodes of a cluster on several machines, as `MemberChanges` needs them. Something else starts their processes: a
 * node that joins is waited for, and one that leaves is told to end.
 */
export class RemoteNodes {
  readonly #members: MemberList;
  readonly #founders: readonly string[];
  readonly #clusterId: string;
  readonly #transport: Transport;
  readonly #clock: Clock;
  readonly #processes = new Map<string, RemoteProcess>();
  /** Those that were to join, and were never heard of. */
  readonly #absent = new Set<string>();
  readonly #ending = new AbortController();
  #looking: Promise<void> | undefined;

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

  get folder(): ClusterFolder {
    const { nodeIds, formerIds, change } = this.#members.known;
    const known = { path: "", clusterId: this.#clusterId, founders: this.#founders };
    return { ...known, nodeIds, formerIds, change, hasStarted: true, settings: {} };
  }

  /** Of the members, and of whoever is on the way in or out. */
  get processes(): readonly RemoteProcess[] {
    const { nodeIds, change } = this.#members.known;
    const ids = new Set([...nodeIds, ...[change?.joins ?? []].flat()]);
    return [...ids].map((id) => this.#processOf(id));
  }

  /** As the nodes told last. */
  async disks(): Promise<NonNullable<ClusterHealth["disks"]>> {
    return this.processes.flatMap(({ id: node, disk }) => (disk ? [{ node, ...disk }] : []));
  }

  /** On the node's machine; only that knows where. */
  directoryOf(id: string): string {
    return `the data folder of ${id}`;
  }

  async keep({ nodeIds, formerIds, ...rest }: Partial<ClusterFolder>): Promise<void> {
    // Whoever never answered has promised nothing, and may come under its name once it is started.
    const gone = formerIds?.filter((id) => !this.#absent.has(id));
    await this.#members.keep({
      ...(nodeIds && { nodeIds }),
      ...(gone && { formerIds: gone }),
      ...("change" in rest && { change: rest.change }),
    });
  }

  /** Tells all processes where a node listens that is to join. @throws {ClusterError} `invalid-option`: nobody says. */
  async expect(newNode: WantedChange["newNode"]): Promise<void> {
    if (!newNode) {
      const message = "this cluster is on several machines: say which node joins, and where it is";
      throw new ClusterError("invalid-option", message);
    }
    const { id, address } = newNode;
    const { addresses } = await this.#members.read();
    const { host, port } = addresses[id] ?? {};
    if (host === address.host && port === address.port) return;
    await this.#members.keep({ addresses: { ...addresses, [id]: address } });
  }

  /**
   * Waits ten minutes for somebody to start the node.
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
    if (halted.length > 0) throw new ClusterError("node-failed", damagesInWords(halted));
  }

  /** Whether it hears that or not: nobody listens to it any more. */
  async end(id: string): Promise<void> {
    await this.#processOf(id).look("leave");
    this.#processes.delete(id);
  }

  /** Looks at all of them twice a second, until it is stopped. */
  watch(): void {
    this.#looking = this.#lookOn();
  }

  async stop(): Promise<void> {
    this.#ending.abort();
    await this.#looking;
  }

  async #lookOn(): Promise<void> {
    while (!this.#ending.signal.aborted) {
      await Promise.all(this.processes.map((process) => process.look()));
      await pause(this.#clock, LOOK_EVERY_MS, [this.#ending.signal]);
    }
  }

  #processOf(id: string): RemoteProcess {
    const known = this.#processes.get(id);
    if (known) return known;
    const process = new RemoteProcess(id, this.#transport, this.#clock);
    this.#processes.set(id, process);
    return process;
  }
}

/**
 * Repairs nodes that came back with an empty disk, as soon as the others can stand in for them. Returns how to end it.
 *
 * @internal
 */
export function repairLost(
  nodes: Pick<RemoteNodes, "processes">,
  changes: Pick<MemberChanges, "repair">,
  log: Pick<Log, "info" | "warn">,
): () => Promise<void> {
  const ending = new AbortController();
  const look = async (): Promise<void> => {
    while (!ending.signal.aborted) {
      for (const { id, isLost } of nodes.processes) {
        if (!isLost) continue;
        try {
          await changes.repair(id);
          log.info(`${id} had lost its data, and has it again from the others`);
        } catch (error) {
          log.warn(`${id} has lost its data, and cannot be repaired yet`, { error });
        }
      }
      await pause(systemClock, REPAIR_EVERY_MS, [ending.signal]);
    }
  };
  const looking = look();
  return async () => {
    ending.abort();
    await looking;
  };
}
