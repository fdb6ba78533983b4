// Joins the changes in the topics `orders` and `customers`. With a directory and a port, it upserts
// the results into PostgreSQL. Otherwise it runs on Kafka, and writes them to the topic `joined`.
import { createPipeline, fileCheckpoints, runPipeline } from "@quorate/stream";
import { kafkaSink, kafkaSource, runOnKafka } from "@quorate/stream/kafka";
import { postgresSink } from "@quorate/stream/postgres";
import pg from "pg";

const [broker = "", directory, port] = process.argv.slice(2);
const brokers = [broker];
const pipeline = createPipeline();
const table = (topic) =>
  pipeline
    .from(
      kafkaSource({ brokers, topics: [topic], decode: ({ value }) => JSON.parse(String(value)) }),
    )
    .named(topic);
const rows = { idOf: (row) => row.id, isDeleted: (row) => row.deleted };
const changes = table("orders")
  .keyBy(({ customer }) => customer)
  .tableJoin(
    table("customers").keyBy(({ id }) => id),
    (order, customer) => `${order.version} ${customer.version}`,
    { left: rows, right: rows },
  )
  .named("join");

async function write(client, records) {
  for (const { leftId, after } of records) {
    const upsert =
      "INSERT INTO joined VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET versions = $2";
    if (after === undefined) await client.query("DELETE FROM joined WHERE id = $1", [leftId]);
    else await client.query(upsert, [leftId, after]);
  }
}

if (directory) {
  const pool = new pg.Pool({ host: "127.0.0.1", port: Number(port), user: "postgres" });
  changes.to(postgresSink(pool, { write }), "joined");
  await runPipeline(pipeline, {
    checkpoints: fileCheckpoints({ directory }),
    checkpointIntervalMs: 100,
  }).done;
} else {
  changes.to(
    kafkaSink({
      brokers,
      topic: "joined",
      encode: ({ leftId, after }) => ({ key: String(leftId), value: after ?? null }),
    }),
    "joined",
  );
  const options = { brokers, application: "shop", commitEveryMs: 100, sessionTimeoutMs: 3_000 };
  await (
    await runOnKafka(pipeline, options)
  ).done;
}
