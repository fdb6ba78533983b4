import { postgresChanges } from "@quorate/stream/postgres";

export const CREATE = `CREATE TYPE state AS ENUM ('open');
  CREATE TABLE t (id int PRIMARY KEY, kept state DEFAULT 'open', replaced text) PARTITION BY LIST (id);
  CREATE TABLE rest PARTITION OF t DEFAULT; CREATE TABLE old PARTITION OF t FOR VALUES IN (0);
  ALTER TABLE t REPLICA IDENTITY FULL; ALTER TABLE rest REPLICA IDENTITY FULL;
  ALTER TABLE old REPLICA IDENTITY FULL;
  CREATE PUBLICATION s FOR TABLE t WITH (publish_via_partition_root)`;
export const INSERT = "INSERT INTO t SELECT generate_series(1, 10000)";

/** Returns the first batch after `position` that matches. */
export async function readUntil(pool, position, matches) {
  const { signal } = new AbortController();
  const context = { id: "in", subtask: 0, subtasks: 1, positions: new Map([["", position]]), signal };
  for await (const batch of postgresChanges(pool, { slot: "s", tables: ["t"], afterLoss: "go-on" }).open(context))
    if (matches(batch)) return batch;
}
