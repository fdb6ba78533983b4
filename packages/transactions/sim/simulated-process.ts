import { pause, pick } from "@quorate/runtime";
import type { NodeEnvironment } from "@quorate/simulation";
import type { Decisions } from "../src/decisions.ts";
import { logDecisions } from "../src/log-decisions.ts";
import type { Participant } from "../src/participant.ts";
import { createTransactions, type Transactions } from "../src/transactions.ts";
import { CheckedSource } from "./checked-source.ts";
import type { Environment, LoggedDecision, ParticipantName } from "./environment.ts";
import type { Link } from "./simulated-connection.ts";
import type { SimulatedDatabase } from "./simulated-database.ts";
import {
  simulatedDecisions,
  type SimulatedHandle,
  simulatedParticipant,
} from "./simulated-participant.ts";
import { type PoolSettings, SimulatedPool } from "./simulated-pool.ts";

export type SimulatedParticipants = Readonly<Record<ParticipantName, Participant<SimulatedHandle>>>;

const OVERDUE_MS = 10_000;
const DEADLOCK_TIMEOUT_MS = 100;
/** The application's own timeout for a plain query. */
const QUERY_TIMEOUT_MS = 30_000;

/** One incarnation of an application process: its pools and its coordinator. */
export class SimulatedProcess {
  readonly node: NodeEnvironment;
  readonly tx: Transactions<SimulatedParticipants>;
  /** The `callTimeoutMs` that is in effect. */
  readonly callTimeoutMs: number;
  /** Calls of `run` that have not returned. */
  runsInFlight = 0;
  /** Cleared to stop the clients. */
  isServing = true;
  /** The total length of its pauses, which deadlines do not cover. */
  pausedMs = 0;
  readonly #environment: Environment;
  readonly #link: Link;
  readonly #poolSettings: PoolSettings;
  readonly #sources = new Map<SimulatedDatabase, CheckedSource>();

  constructor(environment: Environment, node: NodeEnvironment, poolSettings: PoolSettings) {
    const { world, databases, decisionStore, keepMs } = environment;
    const { clock, random } = node;
    this.node = node;
    this.#environment = environment;
    this.#poolSettings = poolSettings;
    const weather = () => environment.weather;
    this.#link = { world, clock, random: random.fork("link"), weather, connections: new Set() };
    const callTimeoutMs = pick(random, [3_000, undefined]);
    this.callTimeoutMs = callTimeoutMs ?? 10_000;
    const options = {
      name: "shop",
      decisions: decisionStore
        ? simulatedDecisions(this.#source(decisionStore))
        : this.#checkedLog(),
      participants: {
        a: simulatedParticipant(this.#source(databases.a)),
        b: simulatedParticipant(this.#source(databases.b)),
        c: simulatedParticipant(this.#source(databases.c)),
      },
      overdueMs: OVERDUE_MS,
      // An option that is `undefined` must have its default.
      keepMs,
      callTimeoutMs,
      resolveEveryMs: undefined,
      deadlockTimeoutMs: DEADLOCK_TIMEOUT_MS,
      onFailure: () => {},
    };
    this.tx = createTransactions(options, { clock, random: random.fork("coordinator") });
  }

  /** Updates a row directly through the pool, as code outside any transaction does. */
  async query(name: ParticipantName, row: string): Promise<void> {
    const { pool } = this.#source(this.#environment.databases[name]);
    const lease = await pool.borrow().catch(() => undefined);
    if (!lease) return;
    let isBroken = true;
    const updated = lease.connection
      .call((session) => pool.database.update(session, [row]))
      .then(() => (isBroken = false));
    await pause(this.node.clock, QUERY_TIMEOUT_MS, [], updated);
    lease.release(isBroken);
  }

  /** Fails the run unless `call` settles within `limitMs`, not counting pauses of the process. */
  async within<T>(limitMs: number, subject: string, call: Promise<T>): Promise<T> {
    const { clock, name } = this.node;
    const endMs = clock.now() - this.pausedMs + limitMs;
    const check = (): void => {
      const leftMs = endMs + this.pausedMs - clock.now();
      if (leftMs >= 1) timer = clock.setTimer(leftMs, check);
      else this.#environment.fail(`${subject} of ${name} did not return within ${limitMs} ms`);
    };
    let timer = clock.setTimer(limitMs, check);
    return call.finally(() => timer.cancel());
  }

  /**
   * Whether a confirm or a cancel holds a connection to this participant. If its call was dropped,
   * it does so for ten minutes, and can use up a small pool.
   */
  isCompleting(name: ParticipantName): boolean {
    return this.#source(this.#environment.databases[name]).isCompleting;
  }

  /** Closes the sockets of a process that has ended, as its operating system does. */
  dropConnections(): void {
    for (const connection of this.#link.connections) connection.drop();
  }

  checkRequests(): void {
    for (const source of this.#sources.values()) source.checkRequests();
  }

  checkNoLeaks(): void {
    for (const source of this.#sources.values()) source.checkNoLeaks();
  }

  /** Opens the decision log, which must still have the last decision that it acknowledged. */
  #checkedLog(): Decisions {
    const environment = this.#environment;
    const { clock, fileSystem, random, name } = this.node;
    const log = logDecisions("/decisions", { clock, fileSystem, random: random.fork("log") });
    const { lastLogged, keepMs = Infinity, world } = environment;
    const check = async ({ keys, decision, atMs }: LoggedDecision): Promise<void> => {
      const found = await log.find(keys).catch(() => decision);
      if (found === decision || world.clock.now() - atMs > keepMs / 2) return;
      environment.fail(`the acknowledged decision for ${keys[0]} was lost`);
    };
    const last = lastLogged.get(name);
    if (last) void check(last);
    return {
      ...log,
      decide: async (keys, proposed) => {
        const decision = await log.decide(keys, proposed);
        lastLogged.set(name, { keys, decision, atMs: world.clock.now() });
        return decision;
      },
    };
  }

  #source(database: SimulatedDatabase): CheckedSource {
    let source = this.#sources.get(database);
    if (!source) {
      const pool = new SimulatedPool(database, this.#link, this.#poolSettings);
      source = new CheckedSource(pool, this.#link, (name) => this.#environment.cover(name));
      this.#sources.set(database, source);
    }
    return source;
  }
}
