import type { Outcome, ReplicationError } from "@quorate/replication";
import { Ledger } from "@quorate/replication/compliance";
import type { ReconfigurableNode } from "@quorate/replication/driver";
import { integerBetween, pick, type Random } from "@quorate/runtime";
import {
  FAULT_KINDS,
  type NodeEnvironment,
  type SimulatedNode,
  type SimulationTarget,
  type SwarmContext,
  type SwarmRun,
  swarmTarget,
} from "@quorate/simulation";
import {
  type Directory,
  IdentityOperator,
  type IdentityNode,
  OPERATOR_COVERAGE,
} from "./identity-operator.ts";

const TIMEOUT_MS = 1_000;
/** Disk errors are left to the ledger targets. */
const FAULTS = FAULT_KINDS.filter((kind) => !/disk|error|rot|wipe/.test(kind));

/** Creates and recovers the nodes of one consensus algorithm. */
export interface IdentityAlgorithm {
  /**
   * Whether configurations pin their voters' storage IDs. A wiped node may then report itself as a
   * voter of an old configuration while it catches up, but the others do not count its votes.
   */
  readonly pinsStorageIds?: boolean;
  create(
    environment: NodeEnvironment,
    options: {
      readonly directory: string;
      readonly voters: readonly string[];
      readonly snapshotAfterBytes: number;
      readonly catchUpEntries: number;
      readonly group?: string;
      readonly bootstrap?: boolean;
    },
    machine: Ledger,
  ): ReconfigurableNode<Ledger>;
  recover(environment: NodeEnvironment, directory: string): Promise<unknown>;
  /** Returns the options of an empty node that will be added to a cluster. */
  joining(
    name: string,
    initialVoters: readonly string[],
  ): { readonly voters: readonly string[]; readonly bootstrap: boolean };
}

/**
 * Creates a target in which an operator wipes nodes, starts them with the data of other clusters,
 * recovers the cluster from an outdated survivor, and rebuilds it, while clients keep their
 * sessions.
 *
 * Nodes that report the same cluster ID must agree on the ledger and hold no line of another
 * cluster. An acknowledged line must be at the acknowledged position. A session ID is never issued
 * twice, and a nonce opens only one session.
 */
export function identityTarget(name: string, algorithm: IdentityAlgorithm): SimulationTarget {
  return swarmTarget<IdentityNode>({
    name,
    coverage: [...OPERATOR_COVERAGE, "nodes rejected", "sessions expired"],
    faults: FAULTS,
    unreliableMessages: true,
    begin: (context) => new IdentityRun(context, algorithm),
  });
}

class IdentityRun implements SwarmRun<IdentityNode> {
  readonly #context: SwarmContext<IdentityNode>;
  readonly #algorithm: IdentityAlgorithm;
  readonly #operator: IdentityOperator;
  readonly #snapshotAfterBytes: number;
  /**
   * One stream per node for all its starts, like `systemRandom` in a process that keeps running.
   */
  readonly #randoms: ReadonlyMap<string, Random>;
  /** The longest ledger seen for each cluster ID. */
  readonly #histories = new Map<string, readonly string[]>();
  readonly #sessionIds = new Set<number>();
  #operationsWhenDone: number | undefined;

  constructor(context: SwarmContext<IdentityNode>, algorithm: IdentityAlgorithm) {
    const { random, swarm } = context;
    this.#context = context;
    this.#algorithm = algorithm;
    this.#operator = new IdentityOperator(context, (name) => algorithm.joining(name, swarm.names));
    this.#snapshotAfterBytes = pick(random.fork("snapshots"), [1_000, 1_000_000]);
    this.#randoms = new Map(swarm.names.map((name) => [name, random.fork(`process ${name}`)]));
  }

  async boot(given: NodeEnvironment): Promise<IdentityNode> {
    const { name, transport } = given;
    const environment = { ...given, random: this.#randoms.get(name)! };
    const directory = this.#operator.directoryOf(name);
    await transport.start();
    if (directory.needsRecovery) {
      await this.#algorithm.recover(environment, directory.options.directory);
      directory.needsRecovery = false;
    }
    const limits = { snapshotAfterBytes: this.#snapshotAfterBytes, catchUpEntries: 5 };
    const log = this.#algorithm.create(
      environment,
      { ...limits, ...directory.options },
      new Ledger(),
    );
    log.onFailure((error) => this.#failed(directory, error));
    await log.start().catch((error: ReplicationError) => this.#failed(directory, error));
    return { log, directory };
  }

  startUsers(): Promise<unknown> {
    const clients = ["c1", "c2", "c3"].map((name) => this.#runClient(name));
    return Promise.all([this.#operator.run(), ...clients]);
  }

  check(): void {
    for (const { instance } of this.#context.running()) this.#checkNode(instance!);
  }

  /**
   * The operator needs all nodes, so a run in which only a majority is healed checks only safety.
   */
  isSettled(core: readonly SimulatedNode<IdentityNode>[]): boolean {
    const { mode, operations } = this.#context;
    if (mode === "liveness") return true;
    if (!this.#operator.isDone) return false;
    this.#operationsWhenDone ??= operations;
    const ids = new Set(core.map(({ instance }) => instance?.log.status().clusterId));
    return operations >= this.#operationsWhenDone + 10 && ids.size === 1 && !ids.has(undefined);
  }

  checkEnd(): void {
    this.check();
  }

  describe({ log, directory }: IdentityNode): string {
    return JSON.stringify({ directory, ...log.status(), problems: log.explain() });
  }

  leader(): string | undefined {
    return this.#operator.leader?.status().nodeId;
  }

  #failed({ role }: Directory, error: ReplicationError): void {
    const isExpected = error.code === (role === "wiped" ? "data-lost" : "wrong-directory");
    if (role !== "member" && isExpected) this.#context.cover("nodes rejected");
    else this.#context.world.fail(error);
  }

  #checkNode({ log, directory }: IdentityNode): void {
    const { nodeId, clusterId, isVoter, lastIndex, appliedIndex } = log.status();
    const isExcused =
      this.#algorithm.pinsStorageIds && appliedIndex < (directory.wipedAtIndex ?? 0);
    if (directory.role === "wiped" && isVoter && lastIndex > 0 && !isExcused) {
      throw new Error(`${nodeId} votes although it was wiped`);
    }
    if (clusterId === undefined) return;
    const { lines } = log.machine;
    const history = this.#histories.get(clusterId) ?? [];
    for (const [at, line] of lines.entries()) {
      if (line.startsWith(originOf(clusterId)) && line === (history[at] ?? line)) continue;
      const expected = history[at] ?? "a line of that cluster";
      throw new Error(`${nodeId} of ${clusterId} has "${line}" as line ${at}, not "${expected}"`);
    }
    if (lines.length > history.length) this.#histories.set(clusterId, [...lines]);
  }

  /**
   * Sends each command to a random leader, which may belong to another cluster than the last one.
   */
  async #runClient(name: string): Promise<never> {
    const { world } = this.#context;
    const random = this.#context.random.fork(name);
    let sessionId: number | undefined;
    let sequence = 0;
    for (let count = 1; ; count++) {
      await world.sleep(integerBetween(random, 20, 400));
      const leaders = this.#context.running().filter(({ instance }) => {
        const { role, clusterId } = instance!.log.status();
        return role === "leader" && clusterId !== undefined;
      });
      if (leaders.length === 0) continue;
      const node = pick(random, leaders).instance!;
      if (sessionId === undefined || random.next() < 0.1) {
        sessionId = await this.#openSession(node, integerBetween(random, 1, 2 ** 52));
        sequence = 0;
        continue;
      }
      const line = `${originOf(node.log.status().clusterId!)} ${name}.${count}`;
      const session = { sessionId, sequence: ++sequence, answeredBelow: 1 };
      const outcome = await this.#inTime(
        node.log.propose(new TextEncoder().encode(line), { session, timeoutMs: TIMEOUT_MS }),
      );
      if (outcome?.kind === "committed") {
        this.#checkAcknowledged(node, line, Number(new TextDecoder().decode(outcome.result)));
      } else if (outcome?.kind === "rejected" && outcome.reason === "session-expired") {
        this.#context.cover("sessions expired");
        sessionId = undefined;
      }
    }
  }

  /** Opens a session with two concurrent calls that share a nonce. */
  async #openSession({ log }: IdentityNode, nonce: number): Promise<number | undefined> {
    const open = async (): Promise<number | undefined> => {
      const outcome = await this.#inTime(log.openSession({ nonce, timeoutMs: TIMEOUT_MS }));
      return outcome?.kind === "committed" ? outcome.result : undefined;
    };
    const [id, again] = await Promise.all([open(), open()]);
    if (id === undefined) return undefined;
    if ((again ?? id) !== id) throw new Error(`one nonce opened the sessions ${id} and ${again}`);
    if (this.#sessionIds.has(id)) throw new Error(`the session ID ${id} was issued twice`);
    this.#sessionIds.add(id);
    return id;
  }

  #checkAcknowledged(node: IdentityNode, line: string, number: number): void {
    const actual = node.log.machine.lines[number - 1];
    if (actual !== line) throw new Error(`"${line}" was acknowledged, but the line is "${actual}"`);
    this.#checkNode(node);
    this.#context.operations++;
  }

  /** A node that has crashed never responds. */
  #inTime<R>(outcome: Promise<Outcome<R>>): Promise<Outcome<R> | void> {
    return Promise.race([outcome, this.#context.world.sleep(2 * TIMEOUT_MS)]);
  }
}

/** Returns the part of a cluster ID that a recovery does not change. */
function originOf(clusterId: string): string {
  return clusterId.split("-")[0]!;
}
