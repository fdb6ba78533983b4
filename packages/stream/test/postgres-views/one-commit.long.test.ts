// Each source transaction takes the next number, and records the results of the generated queries
// under it. The output `shown` has that number and the run's, so any snapshot can be checked. A
// concurrent reader does so, and so does a trigger at each commit that writes `shown`.
import assert from "node:assert/strict";
import { integerBetween, pick, type Random, seededRandom, shuffled } from "@quorate/runtime";
import { type StartedServer, startPostgres } from "@quorate/servers";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { generateQueries } from "../../sim/views/queries.ts";
import { COLUMNS, TABLES, Tables } from "../../sim/views/tables.ts";
import { type PostgresViews, postgresViews, type ViewsRun } from "../../src/postgres.ts";
import { missing } from "../connectors/postgres/server.ts";
import {
  differencesOf,
  type Output,
  outputOf,
  RESET,
  SEEDS,
  statementOf,
} from "./generated-sql.ts";
import { HeldRelay } from "./held-relay.ts";

const QUERIES = 5;
/** Updating `ballast` sends at least this much, which is several replication batches. */
const BALLAST_BYTES = 600_000;
const BEGIN = "READ COMMITTED";
const POLL = "statement_timestamp()";
/** Statements at which a run is paused, before and after it has locked the status row. */
const UNLOCKED = [BEGIN, "SET lsn"];
const LOCKED = ["MERGE INTO", "COMMIT\0"];

interface Snapshot {
  readonly n: number;
  readonly run: number;
  readonly differences: readonly unknown[] | null;
}

interface Instance {
  readonly number: number;
  readonly relay: HeldRelay;
  readonly run: ViewsRun;
}

let server: StartedServer;
let pool: pg.Pool;

/** The generated views, and a copy of each table, in which one value can change by itself. */
function declareOutputs(views: PostgresViews, seed: number): readonly Output[] {
  const copies: Output[] = [];
  const queries = generateQueries(seededRandom(seed), QUERIES, (table, kinds) => {
    const view = views.table(table, { ...kinds, id: "int" });
    const list = COLUMNS.map(({ name, family }) => (family === "text" ? `${name}::text` : name));
    const columns = [...COLUMNS, { name: "id", family: "whole" } as const];
    copies.push(
      outputOf({ view, columns, key: ["id"], sql: `SELECT ${list.join()}, id FROM ${table}` }),
    );
    return view.select((row) =>
      Object.fromEntries(Object.entries(row).filter(([name]) => name !== "id")),
    );
  });
  return [...copies, ...queries.map(outputOf)];
}

function schemaOf(outputs: readonly Output[]): string {
  const tables = outputs.map(
    ({ definition, sql }, at) => `CREATE TABLE output_${at} (${definition});
      CREATE TABLE expected_${at} AS ${sql} WITH NO DATA;
      CREATE TABLE history_${at} (n int, result expected_${at}); CREATE INDEX ON history_${at} (n);`,
  );
  const records = outputs.map(
    ({ sql }, at) =>
      `INSERT INTO history_${at} SELECT (TABLE counter), ROW(q.*)::expected_${at} FROM (${sql}) q;`,
  );
  const differences = outputs.map(({ sql }, at) =>
    differencesOf(`output_${at}`, sql, `SELECT (result).* FROM history_${at} WHERE n = shown.n`),
  );
  return `${RESET}; ${tables.join("")}
    CREATE TABLE counter AS SELECT 0 AS n; ALTER TABLE counter REPLICA IDENTITY FULL;
    CREATE TABLE ballast AS SELECT repeat('x', 1000) AS pad FROM generate_series(1, ${BALLAST_BYTES / 2_000});
    ALTER TABLE ballast REPLICA IDENTITY FULL;
    CREATE TABLE ballast_count (count int); CREATE TABLE shown (n int, run int);
    CREATE PROCEDURE record() LANGUAGE plpgsql AS $body$ BEGIN ${records.join("")} END $body$;
    CREATE VIEW snapshot AS
      SELECT n, run, (SELECT json_agg(d) FROM (${differences.join(" UNION ALL ")}) d) AS differences FROM shown;
    CREATE TABLE commits (LIKE snapshot, id serial);
    CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS
      'BEGIN INSERT INTO commits TABLE snapshot; RETURN NULL; END';
    CREATE CONSTRAINT TRIGGER audit AFTER INSERT OR UPDATE ON shown INITIALLY DEFERRED
      FOR EACH ROW EXECUTE FUNCTION audit()`;
}

function violationsOf(snapshots: readonly Snapshot[]): readonly unknown[] {
  return snapshots.flatMap((snapshot, at) => {
    const before = snapshots[at - 1] ?? snapshot;
    const problem =
      (snapshot.differences && "the outputs are not at one commit") ||
      (snapshot.run < before.run && "a replaced run has committed") ||
      (snapshot.n < before.n && "the outputs went back");
    return problem ? [{ problem, before, snapshot }] : [];
  });
}

/** An application, the runs that follow each other, and what a reader has seen. */
class Deployment {
  readonly #seed: number;
  readonly #random: Random;
  readonly #tables: Tables;
  #runs = 0;
  #n = 0;
  #live!: Instance;

  constructor(seed: number, random: Random) {
    this.#seed = seed;
    this.#random = random;
    this.#tables = new Tables(random);
  }

  async begin(): Promise<void> {
    await pool.query(schemaOf(declareOutputs(postgresViews(pool, { name: "schema" }), this.#seed)));
    await this.#commit(this.#writes(10));
    this.#live = await this.#start();
  }

  async read(): Promise<Snapshot | undefined> {
    const { rows } = await pool.query<Snapshot>({
      name: `read_${this.#seed}`,
      text: "TABLE snapshot",
    });
    return rows[0];
  }

  async assertCurrent(): Promise<void> {
    await this.#live.run.caughtUp();
    assert.deepEqual(await this.read(), { n: this.#n, run: this.#live.number, differences: null });
  }

  async transactions(): Promise<void> {
    for (let left = 3; left > 0; left--) await this.#commit();
  }

  /** The stream stalls inside a long transaction, which may share a batch with a short one. */
  async longTransaction(followsShort: boolean): Promise<void> {
    const { relay } = this.#live;
    relay.allowChanges(0);
    if (followsShort) await this.#commit();
    await this.#commit([...this.#writes(), "UPDATE ballast SET pad = pad", ...this.#writes()]);
    for (let left = 2; left > 0; left--) {
      relay.allowChanges(integerBetween(this.#random, 10_000, BALLAST_BYTES / 2));
      await this.#settle(relay);
    }
    relay.allowChanges(Infinity);
  }

  /** The stream lags by one commit, which happens just before or after the server answers a poll. */
  async lag(isAnswered: boolean): Promise<void> {
    const { relay, run } = this.#live;
    const { changes } = run.metrics();
    const held = isAnswered ? relay.holdReplyTo(POLL) : relay.holdStatementsAt(POLL);
    if (isAnswered) void run.caughtUp();
    else await this.#commit([]);
    await held;
    if (!isAnswered) while (run.metrics().changes === changes) await this.read();
    await this.#settle(relay);
    relay.allowChanges(0);
    await this.#commit();
    const { rows } = await pool.query("SELECT now()::text AS time");
    let isCaughtUp = false;
    void run.caughtUp().then(() => (isCaughtUp = true));
    relay.resumeStatements();
    await this.#settle(relay);
    const fresh = await pool.query("SELECT FROM quorate_stream_views WHERE as_of >= $1", [
      rows[0].time,
    ]);
    assert.deepEqual(
      { isCaughtUp, isFresh: fresh.rowCount === 1 },
      { isCaughtUp: false, isFresh: false },
    );
    relay.allowChanges(Infinity);
  }

  /** While no run is active, one column changes to and from NULL, or anything changes. */
  async restart(changesOnlyNulls: boolean): Promise<void> {
    await this.#live.run.stop();
    const { name, type, values } = pick(this.#random, COLUMNS);
    const value = `$$${pick(this.#random, values)}$$::${type}`;
    await this.#commit(
      changesOnlyNulls
        ? TABLES.map(
            (table) => `UPDATE ${table} SET ${name} = CASE WHEN ${name} IS NULL THEN ${value} END`,
          )
        : this.#writes(10),
    );
    this.#live = await this.#start();
  }

  /**
   * @param pausedAt The statement at which the old run is paused, if any.
   * @param successor How far the new run has come by then. If `behind`, it lacks the latest changes.
   */
  async takeover(
    pausedAt: string | undefined,
    successor: "absent" | "ready" | "behind",
  ): Promise<void> {
    const old = this.#live;
    let next: Instance | undefined;
    if (successor !== "absent") {
      next = await this.#start();
      await Promise.race([next.relay.holdStatementsAt(BEGIN), next.run.done]);
      if (successor === "behind") next.relay.allowChanges(0);
    }
    await this.#commit();
    await old.run.caughtUp();
    const paused = pausedAt && old.relay.holdStatementsAt(pausedAt);
    // A late write of only the number would not fail on keys that the new run has changed.
    await this.#commit(pick(this.#random, [[], this.#writes()]));
    await Promise.race([paused, old.run.done]);
    await this.#commit();

    next ??= await this.#start();
    next.relay.resumeStatements();
    await this.#settle(next.relay);
    if (pausedAt && LOCKED.includes(pausedAt)) {
      old.relay.resumeStatements();
      await this.#settle(next.relay);
    }
    next.relay.allowChanges(Infinity);
    this.#live = next;
    await this.assertCurrent();
    old.relay.resumeStatements();
    await this.#commit();
    await assert.rejects(old.run.done, { code: "fenced" });
  }

  async #start(): Promise<Instance> {
    const number = ++this.#runs;
    const relay = await HeldRelay.start(server.port);
    const relayed = new pg.Pool({ host: "127.0.0.1", port: relay.port, user: "postgres" });
    // A rebuild would repair a wrong state before the comparison.
    const restart = { delayMs: () => undefined };
    const views = postgresViews(relayed, {
      name: `seed_${this.#seed}`,
      commitIntervalMs: 1,
      restart,
    });
    const shown = views.table("counter", { n: "int?" }).select(({ n }) => ({ n, run: number }));
    views.keep("shown", shown, { key: [] });
    const ballast = views.table("ballast", { pad: "text?" });
    views.keep(
      "ballast_count",
      ballast.groupBy([], (group) => ({ count: group.count() })),
      { key: [] },
    );
    for (const [at, { view, key }] of declareOutputs(views, this.#seed).entries())
      views.keep(`output_${at}`, view, { key });
    const run = views.run();
    run.done.catch(() => {});
    onTestFinished(async () => {
      relay.close();
      await run[Symbol.asyncDispose]();
    });
    return { number, relay, run };
  }

  #writes(length?: number): readonly string[] {
    return this.#tables.transaction(length).map(statementOf);
  }

  async #commit(statements: readonly string[] = this.#writes()): Promise<void> {
    await pool.query(
      [`UPDATE counter SET n = ${++this.#n}`, ...statements, "CALL record()"].join(";"),
    );
  }

  /** Gives a run the chance to do what it must not: reads until it has sent nothing for a while. */
  async #settle(relay: HeldRelay): Promise<void> {
    for (let reads = 0, quiet = 0; reads < 200 && quiet < 15; reads++) {
      const { statements } = relay;
      await this.read();
      quiet = relay.statements === statements ? quiet + 1 : 0;
    }
  }
}

/** Every seed has each kind of step, in its own order and with its own details. */
function generateSteps(random: Random, deployment: Deployment): readonly (() => Promise<void>)[] {
  const successor = () => pick(random, ["absent", "ready", "behind"] as const);
  return shuffled(random, [
    () => deployment.transactions(),
    ...[false, true].flatMap((variant) => [
      () => deployment.longTransaction(variant),
      () => deployment.restart(variant),
      () => deployment.lag(variant),
    ]),
    () => deployment.takeover(pick(random, UNLOCKED), successor()),
    () => deployment.takeover(pick(random, LOCKED), successor()),
    () => deployment.takeover(pick(random, [undefined, ...UNLOCKED, ...LOCKED]), "behind"),
    () => deployment.takeover(undefined, successor()),
  ]);
}

describe.skipIf(missing)(`a reader of generated views${missing}`, () => {
  beforeAll(async () => {
    server = await startPostgres({ wal_level: "logical", jit: "off", fsync: "off" });
    pool = new pg.Pool({ host: "127.0.0.1", port: server.port, user: "postgres" });
    pool.on("error", () => {});
  });

  afterAll(async () => {
    await pool.end();
    await server.stop();
  });

  it.each(SEEDS)(
    "sees one source commit, and never an earlier commit or run, through lag, long transactions, restarts and takeovers (seed %i)",
    async (seed) => {
      const random = seededRandom(seed);
      const deployment = new Deployment(seed, random);
      await deployment.begin();
      await deployment.assertCurrent();
      const seen: Snapshot[] = [];
      const ended = new AbortController();
      const reading = (async () => {
        while (!ended.signal.aborted) seen.push((await deployment.read())!);
      })();
      try {
        for (const step of generateSteps(random, deployment)) {
          await step();
          await deployment.assertCurrent();
        }
      } finally {
        ended.abort();
        await reading;
        const commits = await pool.query<Snapshot>("TABLE commits ORDER BY id");
        expect(violationsOf(commits.rows).slice(0, 1)).toEqual([]);
        expect(violationsOf(seen).slice(0, 1)).toEqual([]);
      }
    },
  );
});
