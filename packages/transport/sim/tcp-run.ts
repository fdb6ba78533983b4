import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { seededRandom, setLogger } from "@quorate/runtime";
import type { TransportDiagnostic } from "../src/tcp/diagnostics.ts";
import { MAX_FLUSH_MS } from "../src/tcp/options.ts";
import { World } from "./event-loop.ts";
import { Ledger, QUIET_MS } from "./ledger.ts";
import { RunLog } from "./run-log.ts";
import { SimulatedSockets } from "./simulated-sockets.ts";
import { StreamTraffic } from "./stream-traffic.ts";
import { MAX_ITERATION_MS, type Setting, TcpNode } from "./tcp-node.ts";
import { generatePlan, isDisruptive, NAMES, PLAN_MS, type Step } from "./tcp-plan.ts";
import { SMALL, Traffic } from "./traffic.ts";

const CHANNELS = ["up", "down", "refused", "unreachable", "violation"];
const CHECK_INTERVAL_MS = 250;
/** Longer than all backlogs and pauses of a plan together. */
const SETTLE_MS = 600_000;
/** The default `handshakeTimeoutMs`, for which the greeting of a dead node can be on its way. */
const HANDSHAKE_MS = 3_000;
/** Longer than the shortest `keepAliveMs` of a plan, and than the patience of `stop()`. */
const STALL_MS = 1_200;
/** More connections than a plan's `maxHandshakes`. */
const CHURN_ROUNDS = 20;

/** Runs one plan: starts and ends the processes, and judges what they conclude about each other. */
export class TcpRun {
  readonly setting: Setting;
  readonly faults: Record<string, number> = {};
  readonly #log: RunLog;
  readonly #ledger: Ledger;
  readonly #traffic: Traffic;
  readonly #streams: StreamTraffic;
  /** All processes except duplicates, in the order of their starts. */
  readonly #nodes: TcpNode[] = [];
  /** When all connections of a node, or one between two nodes, were last aborted. */
  readonly #resetAtMs = new Map<string, number>();
  /** When the last stall of each node ends. */
  readonly #stalledUntilMs = new Map<string, number>();
  readonly #duplicated = new Set<string>();

  constructor(seed: string | number) {
    const random = seededRandom(seed);
    const world = new World();
    const plan = generatePlan(random.fork("plan"));
    const sockets = new SimulatedSockets(world, plan.link, random.fork("sockets"));
    this.#log = new RunLog(world);
    this.#ledger = new Ledger(this.#log);
    this.setting = { world, plan, sockets, random, log: this.#log, ledger: this.#ledger };
    this.#traffic = new Traffic(
      this.setting,
      (node, peer, sinceMs) =>
        this.#isDisturbed(node, peer, sinceMs) || this.#hasStalled([node.name, peer], sinceMs),
    );
    this.#streams = new StreamTraffic(this.setting, this.#traffic);
  }

  async run(only: readonly number[] | undefined): Promise<void> {
    const observe = (event: unknown, channel: string | symbol): void =>
      this.#observe(String(channel).split(":")[2]!, event as TransportDiagnostic);
    const note = (_: unknown, message: string): void => this.#log.note(message);
    for (const name of CHANNELS) subscribe(`quorate:transport:${name}`, observe);
    setLogger({ warn: note, error: note });
    try {
      await this.#runSteps(
        this.setting.plan.steps.filter(({ number }) => only?.includes(number) ?? true),
      );
    } finally {
      setLogger(undefined);
      for (const name of CHANNELS) unsubscribe(`quorate:transport:${name}`, observe);
    }
  }

  async #runSteps(steps: readonly Step[]): Promise<void> {
    const { world, plan, log } = this.setting;
    const hasFailed = (): boolean => log.failure !== undefined;
    for (const name of NAMES) this.#start(name);
    for (const step of steps) {
      world.at(step.atMs, () => this.#in(step.from, (node) => this.#take(node, step, steps)));
    }
    for (let atMs = plan.pollIntervalMs; atMs <= PLAN_MS; atMs += plan.pollIntervalMs) {
      world.at(atMs, () => NAMES.forEach((name) => this.#in(name, (node) => this.#poll(node))));
    }
    while (!hasFailed() && (world.nowMs <= PLAN_MS || this.#unfinished())) {
      await world.run(CHECK_INTERVAL_MS, hasFailed);
      for (const node of this.#nodes.filter(({ isRunning }) => isRunning)) {
        node.checkLimits();
        this.#checkDeadPeers(node);
        for (const peer of this.#healthyPeers(node)) this.#ledger.checkQuiet(node, peer);
      }
      if (world.nowMs > SETTLE_MS) log.check(false, `in the end, ${this.#unfinished()}`);
    }
    for (const name of NAMES) this.#in(name, (node) => this.#stop(node));
    await world.run(
      SETTLE_MS,
      () => hasFailed() || this.#nodes.every(({ loop }) => loop.hasExited),
    );
  }

  #current(name: string): TcpNode {
    return this.#nodes.findLast((node) => node.name === name)!;
  }

  #in(name: string, program: (node: TcpNode) => Promise<void>): void {
    const node = this.#current(name);
    node.run(() => (node.isRunning ? program(node) : undefined));
  }

  #start(name: string, program?: (node: TcpNode) => Promise<void>): void {
    const node = new TcpNode(name, this.setting);
    this.#log.note(`${name} starts`);
    // The predecessor has lost what it had read ahead from senders that were told of the risk.
    for (const sender of this.#nodes) {
      if (sender.loop.hasExited && doubtOf(sender, name)) this.#ledger.excuse(sender, name);
    }
    this.#nodes.push(node);
    this.#traffic.serve(node);
    this.#streams.serve(node);
    // With a short flushTimeoutMs, progress reports start with the first patient request.
    const mustAsk = (this.setting.plan.options.flushTimeoutMs ?? Infinity) < MAX_FLUSH_MS;
    node.transport.onPeer(({ peer, state }) => {
      if (mustAsk && state === "up") void this.#traffic.requests(node, peer);
    });
    node.run(async () => {
      await node.start();
      if (this.setting.plan.isUneven && name === "c") this.#sendOversized(node, "a");
      await Promise.all([mustAsk && this.#poll(node), program?.(node)]);
    });
  }

  #sendOversized(node: TcpNode, to: string): void {
    const message = new Uint8Array(this.setting.plan.options.maxMessageBytes + 1);
    if (!node.transport.send(to, "message", message)) return;
    this.#ledger.account(node, to).missing.add(message);
  }

  async #poll(node: TcpNode): Promise<void> {
    const others = NAMES.filter((name) => name !== node.name);
    await Promise.all(others.map((name) => this.#traffic.requests(node, name)));
  }

  async #take(node: TcpNode, step: Step, steps: readonly Step[]): Promise<void> {
    const { kind, from, to } = step;
    const peer = this.#current(to);
    this.#log.note(`step ${step.number}: ${kind}, from ${from} to ${to}`);
    this.faults[kind] = (this.faults[kind] ?? 0) + 1;
    switch (kind) {
      case "messages":
        this.#traffic.messages(node, to, step);
        return this.#traffic.requests(node, to);
      case "notes":
        return this.#traffic.notes(node, to, step);
      case "crowd":
        for (const name of NAMES.filter((each) => each !== to)) {
          this.#in(name, async (sender) => this.#traffic.messages(sender, to, step));
        }
        return;
      case "requests":
        return this.#traffic.requests(node, to, step);
      case "protocols":
        return this.#traffic.protocols(node, to);
      case "stream":
        return this.#streams.echo(node, to, step);
      case "small chunks":
        return this.#streams.smallChunks(node, to, step);
      case "subscription":
        return this.#streams.subscription(node, to);
      case "failed reply":
        return this.#streams.failedReply(node, to);
      case "rows":
        return peer.isRunning ? this.#streams.rows(node, peer, step) : undefined;
      case "upload":
        return peer.isRunning ? this.#streams.upload(node, peer, step) : undefined;
      case "duplicate":
        this.#traffic.messages(node, to, step);
        return this.#duplicate(node, to, steps);
      default:
        return this.#disrupt(node, peer, step);
    }
  }

  async #disrupt(node: TcpNode, peer: TcpNode, step: Step): Promise<void> {
    const { kind, from, to, pauseMs } = step;
    const { world, plan } = this.setting;
    const restart = async (stopping: TcpNode): Promise<void> => {
      if (!stopping.isRunning) return;
      await this.#stop(stopping);
      world.at(stopping.exitedAtMs + pauseMs, () => this.#start(stopping.name));
    };
    switch (kind) {
      case "script":
        return this.#script(node, step, 2);
      case "stop":
        return restart(node);
      case "stop under load":
        this.#in(to, (caller) => this.#traffic.requests(caller, from, step));
        this.#in(to, (caller) => this.#traffic.load(caller, from));
        void this.#traffic.requests(node, to, { ...SMALL, consumer: step.consumer });
        await node.wait(200);
        return restart(node);
      case "stop behind responses":
        this.#in(to, (caller) => this.#traffic.largeResponses(caller, from, step));
        await node.wait(100);
        return restart(node);
      case "stop in a listener":
        this.#traffic.messages(node, to, step, (receiver) => {
          this.#log.reach("a listener stopped its node");
          void restart(receiver);
        });
        // The sender's report is checked before another loss can hide this one.
        await node.wait(500);
        return restart(node);
      case "last upload":
        if (!peer.isRunning) return;
        return this.#streams.lastUpload(node, peer, () => restart(node));
      case "reset":
        return this.#reset(node);
      case "quiet reset":
        await this.#traffic.notes(node, to, SMALL);
        await node.wait(QUIET_MS + 2 * CHECK_INTERVAL_MS);
        return this.#reset(node);
      case "churn":
        for (let round = 0; round < CHURN_ROUNDS && node.isRunning; round++) {
          this.#traffic.messages(node, to, { ...step, count: Math.min(step.count, 3) });
          this.#reset(node);
          await node.wait(400);
        }
        return;
      case "stall":
        return this.#stallAfterPing(node, to);
      case "stall before a power loss":
        // The keep-alive checks must continue after one of them has found a late reply.
        await this.#stallAfterPing(node, to);
        await node.wait(100);
        return this.#in(to, async (other) => this.#kill(other, true, pauseMs));
      case "long stall":
        this.#stall(node, 4 * plan.options.keepAliveMs);
        this.#resetAtMs.set(from, node.loop.now());
        return;
      default:
        this.#traffic.messages(node, to, step);
        await node.wait(300);
        if (!node.isRunning) return;
        return this.#kill(node, kind === "power loss", pauseMs);
    }
  }

  #kill(node: TcpNode, isPowerLoss: boolean, pauseMs: number): void {
    node.exit(isPowerLoss);
    for (const name of NAMES) this.#ledger.excuse(node, name);
    this.setting.world.at(node.exitedAtMs + pauseMs, () => this.#start(node.name));
  }

  /** The stall starts while the reply to a keep-alive may be on its way. */
  async #stallAfterPing(node: TcpNode, to: string): Promise<void> {
    const { keepAliveMs } = this.setting.plan.options;
    const connectedMs = node.loop.now() - (node.peers.get(to)?.atMs ?? 0);
    await node.wait(keepAliveMs - (connectedMs % keepAliveMs) + 2);
    if (node.isRunning) this.#stall(node, STALL_MS);
  }

  #reset(node: TcpNode): void {
    const atMs = Math.max(this.setting.world.nowMs, this.#resetAtMs.get(node.name) ?? 0);
    this.#resetAtMs.set(node.name, atMs);
    for (const socket of node.sockets) socket.kernel.reset();
  }

  #stall(node: TcpNode, ms: number): void {
    // Two stalls in a row would be a long one.
    const lastMs = this.#stalledUntilMs.get(node.name) ?? -Infinity;
    if (ms === STALL_MS && node.loop.now() - lastMs < HANDSHAKE_MS) return;
    node.loop.stall(ms);
    this.#stalledUntilMs.set(node.name, node.loop.now());
    for (const name of NAMES) {
      this.#traffic.markLoaded(node.name, name);
      node.work(0, name);
    }
  }

  /** Sends a burst, stops, and starts again at once. */
  async #script(node: TcpNode, step: Step, runs: number): Promise<void> {
    if (runs === 0) return;
    this.#traffic.messages(node, step.to, step);
    await this.#stop(node);
    this.#start(node.name, (next) => this.#script(next, step, runs - 1));
  }

  /** Dials with the ID of `node`. Skipped in runs with faults, where it could rightly get in. */
  #duplicate(node: TcpNode, to: string, steps: readonly Step[]): void {
    if (steps.some(isDisruptive) || !this.setting.plan.servers.includes(to)) return;
    this.#duplicated.add(node.name);
    const twin = new TcpNode(node.name, this.setting, to);
    twin.run(async () => {
      await twin.start();
      await twin.wait(Math.min(4_000, PLAN_MS - twin.startedAtMs));
      this.#log.check(twin.peers.size === 0, `${to} accepted a second ${node.name}`);
      await twin.stop();
    });
  }

  async #stop(node: TcpNode): Promise<void> {
    const { link, options, maxReadAheadBytes } = this.setting.plan;
    const isIdle = Object.values(node.transport.metrics().peers).every(
      (peer) => peer.requestsInFlight === 0,
    );
    this.#expectConfirmations(node);
    const isOverdue = await node.stop();
    const reports = node.transport.explain();
    node.hasStoppedCleanly = reports.length === 0 && isIdle;
    if (reports.length === 0 && node.exitedAtMs - node.endedAtMs > 1_500) {
      this.#log.reach("a stop delivered a backlog of over a second");
    }
    // Here, a second is enough to read everything ahead, however slow the listener is.
    const isReadAhead =
      link.bytesPerMs > 1e5 &&
      link.bufferBytes > 1e6 &&
      maxReadAheadBytes > 1e7 &&
      options.flushTimeoutMs !== 0;
    for (const peer of NAMES) {
      const report = doubtOf(node, peer);
      this.#ledger.checkReport(node, peer, report);
      if (report?.includes("before stop()")) this.#ledger.excuse(node, peer);
      if (!report || report.includes("before stop()")) continue;
      this.#log.reach("a stop was unconfirmed");
      const sinceMs = node.isConnectedTo(peer) ? node.peers.get(peer)!.atMs : 0;
      const isDisturbed =
        this.#isDisturbed(node, peer, sinceMs) || this.#hasStalled([node.name, peer], sinceMs);
      this.#log.check(isOverdue || isDisturbed, `stop() gave up on a live peer: ${report}`);
      if (isDisturbed || !isReadAhead || sinceMs === 0) this.#ledger.excuse(node, peer);
    }
  }

  /** A node that stops confirms what it has handled, if a reset cannot overtake that. */
  #expectConfirmations(node: TcpNode): void {
    const { link, options } = this.setting.plan;
    const isBusy = node.loop.now() > this.setting.world.nowMs;
    const mayHaveInput = isBusy || node.sockets.some(({ kernel }) => kernel.unreadBytes > 0);
    if (!link.readsAfterReset || options.flushTimeoutMs === 0 || mayHaveInput) return;
    for (const peer of this.#healthyPeers(node)) {
      const account = this.#ledger.account(peer, node.name);
      if (account.isIdle && this.#ledger.account(node, peer.name).isIdle) {
        account.confirmed = account.sent;
      }
    }
  }

  /** The running peers whose connection with `node` has met no fault. */
  #healthyPeers(node: TcpNode): TcpNode[] {
    return [...node.peers.values()]
      .filter(({ peer, state, atMs }) => state === "up" && !this.#isDisturbed(node, peer, atMs))
      .filter(({ peer }) => !this.#hasStalled([node.name, peer], node.loop.now()))
      .map(({ peer }) => this.#current(peer));
  }

  #hasStalled(names: readonly string[], sinceMs: number): boolean {
    return names.some(
      (name) => (this.#stalledUntilMs.get(name) ?? -Infinity) >= sinceMs - HANDSHAKE_MS,
    );
  }

  #observe(kind: string, { nodeId, peer = "", reason }: TransportDiagnostic): void {
    if (!reason.includes("ECONNREFUSED")) this.#log.note(`${nodeId}: ${peer} ${kind} ${reason}`);
    const node = this.#current(nodeId);
    this.#log.check(kind !== "violation", reason);
    if (kind === "refused") {
      const isDuplicate = this.#duplicated.has(/another node named (\w+)/.exec(reason)?.[1] ?? "");
      this.#log.check(isDuplicate, `a restarted node was refused: ${reason}`);
      this.#log.reach("a duplicate was refused");
    }
    // The peer may accept this attempt before it learns that it was abandoned.
    if (reason.includes("did not complete the handshake")) {
      this.#resetAtMs.set(peer + nodeId, node.loop.now());
    }
    if (kind === "up" && this.#nodes.some((other) => mayHaveGreeted(other, peer, node))) {
      node.latePeers.add(peer);
    }
    if (kind === "down") {
      const account = this.#ledger.account(node, peer);
      const { isGentle } = this.setting.plan;
      // A node that has finished its drain may still open a connection, to flush its own messages.
      const isOld = node.loop.now() - (node.peers.get(peer)?.atMs ?? Infinity) > HANDSHAKE_MS;
      const wasListening = this.#nodes
        .findLast((each) => each.name === peer && each.endedAtMs < Infinity)
        ?.isConnectedTo(nodeId);
      const failure = `a drain has lost ${account.owed.size} messages from ${nodeId} to ${peer}`;
      if (isGentle && isOld && wasListening && node.isRunning)
        this.#log.check(account.owed.size === 0, failure);
      account.disconnected();
    }
    if (!node.isRunning) return;
    if (kind === "down") {
      const { atMs } = node.peers.get(peer)!;
      // A stalled node must not mistake its own silence for the peer's.
      const silent = reason.includes("silent") ? peer : nodeId;
      const hasMissedPing =
        this.setting.plan.options.keepAliveMs < STALL_MS + MAX_ITERATION_MS &&
        this.#hasStalled([silent], atMs);
      const isDisturbed = hasMissedPing || this.#isDisturbed(node, peer, atMs);
      this.#log.check(isDisturbed, `a live peer was taken for dead: ${reason}`);
      // For the late greeting of a dead process, it may have abandoned its dial of the successor.
      const successor = this.#current(peer);
      if (successor.isRunning && successor.startedAtMs <= node.peers.get(peer)!.atMs) {
        this.#resetAtMs.set(peer + nodeId, node.loop.now());
      }
      if (reason.includes("silent")) this.#log.reach("a silent peer was found");
    }
    if (kind === "down" || (kind === "unreachable" && !node.isConnectedTo(peer))) {
      this.#ledger.excuse(node, peer);
    }
  }

  /** `sinceMs` is 0 for a node that is not connected. */
  #isDisturbed(node: TcpNode, peer: string, sinceMs: number): boolean {
    const fromMs = Math.min(sinceMs, node.heldSinceMs.get(peer) ?? Infinity) - HANDSHAKE_MS;
    const hasEnded = (other: TcpNode): boolean =>
      other.endedAtMs < Infinity && other.exitedAtMs >= fromMs;
    // The peer may still be working on the backlog of this node's predecessor, or probing it.
    const isAwaited = (other: TcpNode): boolean =>
      sinceMs === 0 && other !== node && other.name === node.name && !other.hasStoppedCleanly;
    return (
      [node.name, peer, node.name + peer].some(
        (name) => (this.#resetAtMs.get(name) ?? -Infinity) >= fromMs,
      ) || this.#nodes.some((other) => (other.name === peer && hasEnded(other)) || isAwaited(other))
    );
  }

  /** A connection ends within three times `keepAliveMs` of the last thing that it delivers. */
  #checkDeadPeers(node: TcpNode): void {
    const { world, plan } = this.setting;
    for (const { peer, state, atMs } of node.peers.values()) {
      if (state === "down") continue;
      const other = this.#nodes.findLast((each) => each.name === peer && each.startedAtMs <= atMs)!;
      const lastMs = Math.max(atMs, other.exitedAtMs, node.servedAtMs.get(peer) ?? 0);
      const limitMs = 3 * plan.options.keepAliveMs + 2 * MAX_ITERATION_MS;
      this.#log.check(
        world.nowMs - lastMs <= limitMs,
        `${node.name} takes ${peer} for alive ${limitMs} ms after its exit`,
      );
    }
  }

  #unfinished(): string | undefined {
    const nodes = NAMES.map((name) => this.#current(name).unfinished());
    return this.#ledger.unfinished() ?? nodes.find(Boolean);
  }
}

/** Whether a process has recently exited without being admitted by `node`. */
function mayHaveGreeted(other: TcpNode, name: string, node: TcpNode): boolean {
  const sinceMs = node.loop.now() - other.exitedAtMs;
  return (
    other.name === name && !other.peers.has(node.name) && sinceMs >= 0 && sinceMs < MAX_ITERATION_MS
  );
}

function doubtOf(stopped: TcpNode, peer: string): string | undefined {
  return stopped.transport
    .explain()
    .find((each) => each.includes(`to ${peer} may not have arrived`));
}
