import { pick, type Random } from "@quorate/runtime";
import assert from "node:assert/strict";
import { ChangeLog } from "../../src/connectors/postgres/changes/change-log.ts";
import type { Message } from "../../src/connectors/postgres/changes/pgoutput.ts";
import { rowParser } from "../../src/connectors/postgres/changes/row-parser.ts";
import { parserOf } from "../../src/postgres-views/definition/columns.ts";
import { Dataflow } from "../../src/postgres-views/core/dataflow.ts";
import type { Row } from "../../src/postgres-views/core/rows.ts";
import { type Cut, LiveState } from "../../src/postgres-views/run/live-state.ts";
import { View } from "../../src/postgres-views/definition/view.ts";
import { checkIdleWork } from "./idle-work.ts";
import { lineOf } from "./naive.ts";
import { generateQueries, type Query } from "./queries.ts";
import { COLUMNS, TABLES, Tables, type Write } from "./tables.ts";

export const CUT_COVERAGE = [
  "filter",
  "select",
  "join",
  "leftJoin",
  "groupBy",
  "collect",
  "duplicate rows",
  "cuts inside a batch",
  "cuts that wait for a commit",
] as const;

const QUERIES = 7;
const TRANSACTIONS = 20;
const PARSERS = COLUMNS.map(({ name, kind, type }) => ({ name, parse: parserOf(kind, type)! }));
const parseRow = rowParser("", PARSERS);

/** One seed of `stream-views`. The LSN after a transaction is the number of transactions so far. */
export class CutsRun {
  readonly coverage: Record<string, number> = {};
  /** The outputs at each cut. */
  readonly trace: string[] = [];
  messages = 0;
  readonly #random: Random;
  readonly #tables: Tables;
  readonly #queries: readonly Query[];
  readonly #dataflow: Dataflow;
  readonly #state: LiveState;
  readonly #log = createLog();
  readonly #batchEndProbability: number;
  /** The tables at each LSN. */
  readonly #history: ReadonlyMap<string, readonly Row[]>[] = [];
  /** The weight of each line in each output. */
  readonly #outputs: readonly Map<string, number>[];
  #deliveredLsn = 0n;
  #request: { readonly lsn: bigint; cut?: Cut; error?: unknown } | undefined;

  constructor(random: Random) {
    this.#random = random;
    this.#tables = new Tables(random);
    this.#queries = generateQueries(
      random,
      QUERIES,
      (table, columns) => new View({ table, columns: Object.keys(columns) }),
    ).toReversed();
    this.#outputs = this.#queries.map(() => new Map());
    this.#dataflow = new Dataflow(
      this.#queries.map(({ view }) => view.plan),
      Infinity,
    );
    this.#state = new LiveState(this.#dataflow);
    this.#batchEndProbability = pick(random, [0.1, 0.3, 1]);
  }

  async all(): Promise<void> {
    this.#remember();
    await this.#catchUp();
    const emptyBytes = this.#dataflow.size.bytes;
    for (let left = TRANSACTIONS; left > 0; left--) await this.#commit(this.#tables.transaction());
    await this.#commit(this.#tables.deleteAll());
    await this.#catchUp();
    assert.equal(this.#dataflow.size.bytes, emptyBytes, "deleted rows have left state behind");
    checkIdleWork(this.#random);
  }

  async #commit(writes: readonly Write[]): Promise<void> {
    const endLsn = BigInt(this.#history.length);
    await this.#send({ kind: "begin", commitLsn: endLsn - 1n, timeUs: 0 });
    for (const { table, before, after } of writes) {
      if (!this.#dataflow.tables.has(table)) continue;
      const kind = before ? (after ? "update" : "delete") : "insert";
      await this.#send({ kind, oid: TABLES.indexOf(table), before, after: after ?? [] });
      if (this.#random.next() < 0.1)
        await this.#send({ kind: "keepalive", lsn: endLsn, needsReply: false });
    }
    this.#remember();
    await this.#send({ kind: "commit", endLsn });
  }

  #remember(): void {
    const rowsOf = (table: string): Row[] => this.#tables.rowsOf(table).map(parseRow) as Row[];
    this.#history.push(new Map(TABLES.map((table) => [table, rowsOf(table)])));
  }

  async #send(message: Message): Promise<void> {
    this.messages++;
    this.#log.add(message);
    if (this.#random.next() >= this.#batchEndProbability) return;
    await this.#deliver();
    if (!this.#request && this.#random.next() < 0.5)
      await this.#ask(pick(this.#random, [0n, 0n, this.#deliveredLsn + 2n]));
  }

  async #catchUp(): Promise<void> {
    await this.#deliver();
    await this.#ask(this.#deliveredLsn);
    assert(!this.#request, "a cut waits although all transactions have arrived");
  }

  async #deliver(): Promise<void> {
    const lsn = BigInt(this.#history.length - 1);
    const isDue = this.#request && lsn > this.#deliveredLsn && lsn >= this.#request.lsn;
    this.#deliveredLsn = lsn;
    this.#state.add(this.#log.take());
    await this.#receive();
    assert(!isDue || !this.#request, "a cut has missed a commit");
    if (isDue && this.#log.isInTransaction) this.#cover("cuts inside a batch");
  }

  async #ask(lsn: bigint): Promise<void> {
    const isQuiet = !this.#state.hasChanged && this.trace.length > 0;
    const request = (this.#request = { lsn });
    this.#state.cut(lsn).then(
      (cut) => Object.assign(request, { cut }),
      (error: unknown) => Object.assign(request, { error }),
    );
    const cut = await this.#receive();
    assert(!isQuiet || !cut?.changes.some(({ size }) => size > 0), "a change was not announced");
    if (!cut && lsn === 0n) this.#cover("cuts that wait for a commit");
  }

  /** Checks and returns the requested cut, if it is ready. */
  async #receive(): Promise<Cut | undefined> {
    await Promise.resolve();
    if (this.#request?.error) throw this.#request.error;
    if (!this.#request?.cut) return undefined;
    const { cut, lsn } = this.#request;
    this.#request = undefined;
    assert(cut.lsn >= lsn, "a cut precedes the requested LSN");
    assert.equal(cut.lsn, this.#deliveredLsn, "a cut is not at the last commit");
    for (const at of this.#queries.keys()) this.#checkOutput(at, cut);
    return cut;
  }

  #checkOutput(at: number, { lsn, changes }: Cut): void {
    const { operator, sql, evaluate } = this.#queries[at]!;
    const output = this.#outputs[at]!;
    for (const { row, weight } of changes[at]!.values()) count(output, row, weight);
    const rows = evaluate(this.#history[Number(lsn)]!);
    const expected = new Map<string, number>();
    for (const row of rows) count(expected, row, 1);
    assert.deepEqual(output, expected, `the output of ${operator} is wrong at LSN ${lsn}\n${sql}`);
    this.trace.push([...output].join());
    if (changes[at]!.size > 0) this.#cover(operator);
    if (expected.size < rows.length) this.#cover("duplicate rows");
  }

  #cover(name: string): void {
    this.coverage[name] = (this.coverage[name] ?? 0) + 1;
  }
}

function count(weights: Map<string, number>, row: Row, weight: number): void {
  const line = lineOf(row);
  const total = (weights.get(line) ?? 0) + weight;
  if (total === 0) weights.delete(line);
  else weights.set(line, total);
}

function createLog(): ChangeLog {
  const types = Object.fromEntries(COLUMNS.map(({ name }) => [name, 0]));
  const tables = TABLES.map((name, oid) => ({ name, oid, membership: "", key: [], types }));
  const parsers = new Map(PARSERS.map(({ name, parse }) => [name, parse]));
  const declared = new Map(TABLES.map((table) => [table, parsers]));
  const start = { slot: "views", isTemporary: true, history: "", tables, lsn: "0/0" };
  const log = new ChangeLog(start, 0n, { oids: new Map(), parserOf: () => String, declared });
  const columns = COLUMNS.map(({ name }) => ({ name, type: 0, isIdentity: true }));
  for (const { oid } of tables) log.add({ kind: "relation", oid, hasFullIdentity: true, columns });
  return log;
}
