import { mkdir, rm, writeFile } from "node:fs/promises";
import { createPipeline, fileCheckpoints, runPipeline } from "@quorate/stream";
import { namesOf, signal, until } from "./steps.mjs";

const OFTEN = { checkpointIntervalMs: 20, minPauseMs: 0, signal };
const ROWS = { idOf: ({ id }) => id, isDeleted: ({ isDeleted }) => isDeleted };
const ROWS_PER_CYCLE = 50;

/** Joins each row with itself, so that both sides hold it until it is deleted. */
function selfJoin(changes) {
  const byId = () => changes.keyBy(({ id }) => id);
  return byId()
    .tableJoin(byId(), ({ id }) => id, { left: ROWS, right: ROWS })
    .named("join");
}

/** Inserts and deletes rows with `write`, and waits until `observe` has seen the join's changes. */
function churnRows(write) {
  const live = new Set();
  return {
    observe: ({ leftId, after }) => {
      if (after === undefined) live.delete(leftId);
      else live.add(leftId);
      return leftId;
    },
    cycle: async (cycle) => {
      const ids = namesOf(cycle, ROWS_PER_CYCLE);
      await write(ids.map((id) => ({ id, isDeleted: false })));
      await until(() => live.size === ROWS_PER_CYCLE);
      await write(ids.map((id) => ({ id, isDeleted: true })));
      await until(() => live.size === 0);
    },
  };
}

function sinkTo(onRecord) {
  const write = (records) => records.forEach((record) => onRecord(record));
  return { recover() {}, open: () => ({ write, prepare() {}, commit() {} }) };
}

/** Returns a function that waits for a checkpoint, whose size otherwise depends on the speed. */
function start(pipeline, options) {
  const checkpoints = fileCheckpoints({ directory: "checkpoints", retain: 1, maxLayers: 3 });
  const run = runPipeline(pipeline, { ...OFTEN, checkpoints, ...options });
  run.done.catch(fail);
  const completed = async () => (await run.metrics()).checkpoints.completed;
  return async () => {
    const before = await completed();
    await until(async () => (await completed()) > before);
  };
}

function fail(error) {
  console.error(error);
  process.exit(1);
}

/** Files come and go in a followed directory. */
export async function files() {
  const { jsonLines, filesSource } = await import("@quorate/stream/files");
  await mkdir("input");
  const format = jsonLines();
  const unread = new Set();
  const pipeline = createPipeline();
  pipeline.from(filesSource({ directory: "input", format, follow: true, pollMs: 20 })).to(
    sinkTo(({ name }) => unread.delete(name)),
    "output",
  );
  const checkpointed = start(pipeline);
  return {
    settle: checkpointed,
    async cycle(id) {
      const names = namesOf(id, 30);
      for (const name of names) unread.add(name);
      await Promise.all(names.map((name) => writeFile(`input/${name}`, `{"name":"${name}"}\n`)));
      await until(() => unread.size === 0);
      await Promise.all(names.map((name) => rm(`input/${name}`)));
    },
  };
}

/** Rows come and go in a join that does not fit into its cache. */
export async function lmdb() {
  const { lmdbState } = await import("@quorate/stream/lmdb");
  const batches = [];
  const { cycle, observe } = churnRows((records) => batches.push(records));
  async function* open() {
    for (let position = 0; ; position++) {
      await until(() => batches.length > 0);
      yield { records: batches.shift(), position };
    }
  }
  const pipeline = createPipeline();
  selfJoin(pipeline.from({ open })).to(sinkTo(observe), "output");
  const state = lmdbState({ directory: "state", maxRowsInMemory: 20 });
  const checkpointed = start(pipeline, { state });
  return { cycle: (id) => cycle(id).then(checkpointed), settle: checkpointed };
}

/** Rows come and go, with the source, the sink and the checkpoints in PostgreSQL. */
export async function postgres(port) {
  const connectors = await import("@quorate/stream/postgres");
  const { countRows, openPool } = await import("./postgres.mjs");
  const pool = await openPool(port);
  await pool.query(`CREATE TABLE orders (id text PRIMARY KEY);
    ALTER TABLE orders REPLICA IDENTITY FULL;
    CREATE PUBLICATION soak FOR TABLE orders`);
  const { cycle, observe } = churnRows((rows) =>
    rows[0].isDeleted
      ? pool.query("DELETE FROM orders")
      : pool.query("INSERT INTO orders SELECT unnest($1::text[])", [rows.map(({ id }) => id)]),
  );
  const pipeline = createPipeline();
  const changes = pipeline
    .from(connectors.postgresChanges(pool, { slot: "soak", tables: ["orders"] }))
    .map(({ op, row }) => ({ id: row.id, isDeleted: op === "delete" }));
  const sink = connectors.postgresSink(pool, { write: async (_, all) => all.map(observe) });
  selfJoin(changes).to(sink, "output");
  start(pipeline, { checkpoints: connectors.postgresCheckpoints(pool, { name: "soak" }) });
  return { cycle, onServer: () => countRows(pool) };
}

/** Rows come and go in a Kafka application that repartitions them. */
export async function kafka(port) {
  const { kafkaSink, kafkaSource, runOnKafka } = await import("@quorate/stream/kafka");
  const brokers = [`127.0.0.1:${port}`];
  const encode = (value) => ({ value: JSON.stringify(value) });
  const decode = ({ value }) => JSON.parse(String(value));
  const input = kafkaSink({ brokers, topic: "input", encode, guarantee: "at-least-once" });
  const writer = await input.open({ id: "input", subtask: 0, subtasks: 1 });
  const { cycle, observe } = churnRows(async (rows) => {
    await writer.write(rows);
    await writer.prepare(0);
  });
  const pipeline = createPipeline();
  const source = kafkaSource({ brokers, topics: ["input"], decode, maxWaitMs: 50 });
  selfJoin(pipeline.from(source).named("input"))
    .map(observe)
    .to(kafkaSink({ brokers, topic: "output", encode }), "output");
  const program = await runOnKafka(pipeline, { brokers, application: "soak", commitEveryMs: 50 });
  program.done.catch(fail);
  return { cycle };
}
