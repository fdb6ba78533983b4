import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type StartedServer, startPostgres } from "@quorate/servers";
import * as fc from "fast-check";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { postgresCheckpoints, postgresSink } from "../../../src/postgres.ts";
import {
  createPipeline,
  fixedDelay,
  fromArray,
  runPipeline,
  runProgram,
  type Source,
} from "../../../src/index.ts";
import { lmdbState } from "../../../src/lmdb.ts";
import { incarnation, State } from "../../checkpoint/keyed-state.ts";
import { Fed } from "../../run/fed.ts";
import { resultsOf } from "../../run/programs/word-count.ts";
import { missing } from "./server.ts";

const CHUNKS = "quorate_stream_checkpoints_chunks";
const WAIT = { timeout: 30_000, interval: 10 };
const BROKEN = new Error("the connection broke");

let server: StartedServer;
let pool: pg.Pool;
let names = 0;
const newName = () => `pipeline ${names++}`;

function connect(user = "postgres") {
  const place = { host: "127.0.0.1", port: server.port, user, database: "postgres" };
  return new pg.Pool(place).on("error", () => {});
}

/** A pool whose statements pass through `around`. */
function intercepted(around: (send: () => Promise<unknown>, text: string, values) => unknown) {
  const query = async (text, values) => around(() => pool.query(text, values), text, values);
  return { connect() {}, query } as unknown as pg.Pool;
}

/** Takes over as a run does. `save` stores a checkpoint in which the key `a` has its ID. */
async function takeOver(name: string, through = pool, maxLayers = 12) {
  const store = postgresCheckpoints(through, { name, maxLayers, pollIntervalMs: 1e9 });
  const lock = await store.acquire!();
  onTestFinished(async () => lock[Symbol.asyncDispose]());
  const state = State.of((await store.latest())?.layers ?? []);
  const save = (id: number) => {
    state.put("a", 0, id);
    return store.save({
      id,
      base: id - 1 || undefined,
      layers: [state.layer(id)],
      transactions: new Map(),
    });
  };
  return { store, state, save };
}

/** Appends the running sum of a source to the table `sums`. */
function sums(name: string, source: Source<number>) {
  const pipeline = createPipeline();
  const write = (client, rows) =>
    client.query("INSERT INTO sums SELECT $1, unnest($2::int[])", [name, rows]);
  pipeline
    .from(source)
    .named("numbers")
    .keyBy(() => 0)
    .reduce((sum, value) => sum + value)
    .named("sum")
    .to(postgresSink(pool, { write, maxRecords: 1 }), "sums");
  return pipeline;
}

async function written(name: string) {
  const { rows } = await pool.query("SELECT sum FROM sums WHERE name = $1 ORDER BY 1", [name]);
  return rows.map(({ sum }) => sum);
}

async function openTransactions() {
  return (await pool.query("SELECT FROM pg_stat_activity WHERE state = 'idle in transaction'"))
    .rowCount;
}

describe.skipIf(missing !== "")(`postgresCheckpoints${missing}`, { timeout: 60_000 }, () => {
  beforeAll(async () => {
    // A kill of this server loses every commit that does not ask to be synchronous.
    server = await startPostgres({
      synchronous_commit: "off",
      wal_writer_delay: "10s",
      fsync: "off",
    });
    pool = connect();
    await pool.query("CREATE TABLE sums (name text, sum int)");
  }, 60_000);
  afterAll(async () => {
    await pool.end();
    await server.stop();
  });

  it("restore the last acknowledged checkpoint or a later one, if any statement is lost, unacknowledged or late", async () => {
    const fault = fc.record({
      incarnation,
      kind: fc.constantFrom("lost", "unacknowledged", "late"),
      next: fc.constantFrom("continue", "restart", "new process"),
    });
    await fc.assert(
      fc.property(
        fc.array(fault, { minLength: 2, maxLength: 4 }),
        fc.integer({ min: 2, max: 6 }),
        async (faults, maxLayers) => {
          const name = newName();
          const states = new Map<number | undefined, readonly string[]>([[undefined, []]]);
          const late: (() => Promise<unknown>)[] = [];
          let [left, kind, id] = [0, "", 0];
          const faulty = intercepted(async (send) => {
            if (--left !== 0) return send();
            if (kind === "unacknowledged") await send();
            if (kind === "late") late.push(send);
            throw BROKEN;
          });
          let { store, state } = await takeOver(name, faulty, maxLayers);
          let base: number | undefined;
          for (const each of faults) {
            [left, kind] = [each.incarnation.powerLossAt % 20, each.kind];
            let layers = [];
            for (const { puts, isCommitted } of each.incarnation.checkpoints) {
              for (const { key, slot, value } of puts) state.put(key, slot, value);
              states.set(++id, state.contents);
              layers.push(state.layer(id));
              try {
                await store.save({ id, base, layers, transactions: new Map([["sink", [id]]]) });
                if (isCommitted) await store.committing(id);
                [base, layers] = [id, []];
              } catch (error) {
                if (error !== BROKEN) throw error;
                if (each.next !== "continue") break;
              }
            }
            left = 0;
            if (each.next === "new process") ({ store } = await takeOver(name, faulty, maxLayers));
            const latest = await store.latest();
            expect(latest?.id ?? 0).toBeGreaterThanOrEqual(base ?? 0);
            expect(latest?.transactions.get("sink")?.[0]).toBe(latest?.id);
            expect(latest?.layers.length ?? 0).toBeLessThan(maxLayers);
            [base, state] = [latest?.id, State.of(latest?.layers ?? [])];
            expect(state.contents).toEqual(states.get(base));
            for (const send of late.splice(0)) await send();
            expect((await store.latest())?.id).toBe(base);
          }
        },
      ),
      { numRuns: 30 },
    );
  });

  it("skip a corrupt checkpoint only if sinks have not committed it, and otherwise name the file", async () => {
    const flip = `UPDATE ${CHUNKS} SET bytes = set_byte(bytes, $3 % length(bytes), get_byte(bytes, $3 % length(bytes)) # 64)`;
    const files = fc.constantFrom("checkpoint-3", "layer-3");
    await fc.assert(
      fc.property(fc.boolean(), files, fc.option(fc.nat()), async (isCommitted, file, at) => {
        const name = newName();
        const { store, save } = await takeOver(name);
        for (const id of [1, 2, 3]) await save(id);
        await store.committing(isCommitted ? 3 : 2);
        const where = "WHERE name = $1 AND starts_with(file, $2)";
        if (at === null) await pool.query(`DELETE FROM ${CHUNKS} ${where}`, [name, file]);
        else await pool.query(`${flip} ${where}`, [name, file, at]);
        const damaged = { code: "damaged-checkpoint", message: expect.stringContaining(file) };
        for (const load of [() => store.latest(), () => store.open!(true)])
          expect(await load().catch((error) => error)).toMatchObject(
            isCommitted ? damaged : { id: 2 },
          );
      }),
      { numRuns: 20 },
    );
  });

  it("write only the changes, in bounded statements, and delete what they have merged", async () => {
    const name = newName();
    let largest = 0;
    const measuring = intercepted((send, _, values = []) => {
      largest = Math.max(largest, ...values.map((value) => value.length ?? 0));
      return send();
    });
    const { store, state, save } = await takeOver(name, measuring, 3);
    for (let key = 0; key < 30; key++) state.put(`${key}`.padEnd(50_000, `${key}.`), 0, key);
    const { bytes } = await save(1);
    for (let id = 2; id < 30; id++) expect((await save(id)).bytes).toBeLessThan(bytes / 100);
    expect(State.of((await store.latest())!.layers).contents).toEqual(state.contents);
    expect(largest).toBe(262_144);
    const files = await pool.query(`SELECT DISTINCT file FROM ${CHUNKS} WHERE name = $1`, [name]);
    expect(files.rowCount).toBe(5);
  });

  it.each([1, 2, 3, 4, 5])(
    "fence a run that is paused before statement %i of a checkpoint",
    async (statement) => {
      const name = newName();
      let left = 0;
      const old = await takeOver(
        name,
        intercepted(async (send) => {
          if (--left === 0) await (await takeOver(name)).save(statement === 5 ? 3 : 2);
          return send();
        }),
      );
      await old.save(1);
      left = statement;
      old.state.put("old", 0, 0);
      await expect(old.save(2).then(() => old.store.committing(2))).rejects.toMatchObject({
        code: "fenced",
      });
      await expect(old.store.latest()).rejects.toMatchObject({ code: "fenced" });
      expect((await takeOver(name)).state.contents).toEqual(
        statement === 5 ? ['["a",[3,null]]', '["old",[0,null]]'] : ['["a",[2,null]]'],
      );
    },
  );

  it("report a database that has lost chunks or an acknowledged update", async () => {
    const name = newName();
    const { store, save } = await takeOver(
      name,
      intercepted(async (send, text) => {
        if (text.includes("DELETE FROM"))
          await pool.query(`DELETE FROM ${CHUNKS} WHERE name = $1 AND file LIKE 'layer-2%'`, [
            name,
          ]);
        return send();
      }),
    );
    await save(1);
    await expect(save(2)).rejects.toMatchObject({ code: "unavailable" });
    expect((await store.latest())?.id).toBe(1);
    await pool.query("UPDATE quorate_stream_checkpoints SET sequence = sequence - 1");
    await expect(store.latest()).rejects.toThrow("went back in time");
  });

  it("need no privilege to create tables that exist", async () => {
    await takeOver(newName());
    await pool.query(
      `CREATE ROLE app LOGIN; GRANT SELECT, INSERT, UPDATE, DELETE ON quorate_stream_checkpoints, ${CHUNKS} TO app`,
    );
    const limited = connect("app");
    onTestFinished(() => limited.end());
    expect((await (await takeOver(newName(), limited)).save(1)).bytes).toBeGreaterThan(0);
  });

  it.each([
    ["is quiet", 10],
    ["takes a checkpoint", 1e9],
  ])("end a replaced run that %s, and discard its staged output", async (what, pollIntervalMs) => {
    const name = newName();
    const source = new Fed<number>();
    const onRestart = vi.fn<() => void>();
    const old = runPipeline(sums(name, source), {
      checkpoints: postgresCheckpoints(pool, { name, pollIntervalMs }),
      checkpointIntervalMs: Infinity,
      maxFailedCheckpoints: Infinity,
      onRestart,
    });
    const failure = old.done.catch((error) => error);
    source.feed(100, 200, 300);
    await expect.poll(async () => source.taken && openTransactions(), WAIT).toBe(1);
    await runPipeline(sums(name, fromArray([1, 2, 3])), {
      checkpoints: postgresCheckpoints(pool, { name }),
    }).done;
    if (what !== "is quiet") source.end();
    expect(await failure).toMatchObject({ code: "fenced" });
    expect(onRestart).not.toHaveBeenCalled();
    expect(await written(name)).toEqual([1, 3, 6]);
    await expect.poll(openTransactions, WAIT).toBe(0);
  });

  it("do not take over to write the savepoint of a run that has ended", async () => {
    const name = newName();
    const run = runPipeline(sums(name, fromArray([1])), {
      checkpoints: postgresCheckpoints(pool, { name }),
    });
    await run.done;
    const store = postgresCheckpoints(pool, { name });
    const lock = await store.acquire!();
    onTestFinished(async () => lock[Symbol.asyncDispose]());
    await store.latest();
    await run.stop({ write: async (layers) => expect(layers).toHaveLength(1) });
    await store.committing(1);
  });

  it("wait for a server that is down, and lose no checkpoint or output in its crash", async () => {
    const name = newName();
    const options = {
      checkpoints: postgresCheckpoints(pool, { name }),
      restart: fixedDelay({ delayMs: 50, maxRestarts: Infinity }),
    };
    const other = newName();
    await (await takeOver(other)).save(1);
    await server.process.kill();
    const onRestart = vi.fn<() => void>();
    const run = runPipeline(sums(name, fromArray([1, 2, 3])), { ...options, onRestart });
    await vi.waitFor(() => expect(onRestart).toHaveBeenCalled(), WAIT);
    await server.process.start();
    await run.done;
    await server.process.kill();
    await server.process.start();
    expect(await written(name)).toEqual([1, 3, 6]);
    expect((await takeOver(other)).state.contents).toEqual(['["a",[1,null]]']);
  });

  it("resume on another number of threads, with LMDB state on an empty disk", async () => {
    const directory = mkdtempSync(join(tmpdir(), "quorate-checkpoints-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const checkpoints = postgresCheckpoints(pool, { name: newName() });
    const program = new URL("../../run/programs/word-count.ts", import.meta.url);
    for (const parallelism of [1, 2]) {
      const argument = { directory, words: "abc".repeat(parallelism).split("") };
      const state = lmdbState({ directory: join(directory, `state-${parallelism}`) });
      await (
        await runProgram(program, { parallelism, argument, checkpoints, state })
      ).done;
    }
    expect(resultsOf(directory).toSorted()).toEqual(["a 1", "a 2", "b 1", "b 2", "c 1", "c 2"]);
  });
});
