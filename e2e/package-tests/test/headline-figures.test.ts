import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { describe, expect, it } from "vitest";

/** Returns Quorate's result, or a peer's, in the first case of a report that starts with `prefix`. */
function measured(report, prefix, peer?) {
  const { rows } = JSON.parse(readFileSync(join(ROOT, `docs/benchmarks/${report}.json`), "utf8"));
  const row = rows.find((each) => each.case.startsWith(prefix));
  return peer === undefined ? row.value : row.peers[peer];
}

const rounded = (value, digits = 3) =>
  value.toLocaleString("en-US", { maximumSignificantDigits: digits });

const ETCD = "etcd, 3 nodes";
const kvPuts = (peer?) => rounded(measured("kv-cluster", "puts of 256 B through", peer));
const kvGets = (peer?) => rounded(measured("kv-cluster", "linearizable gets", peer));
const failover = (peer?) => measured("raft", "failover after the leader's process is killed", peer);
const frozen = (peer?) => measured("raft", "failover after the leader's process is frozen", peer);
const ratio = (report, prefix, peer) =>
  rounded(measured(report, prefix) / measured(report, prefix, peer), 2);
const ONE_COMMIT = ["raft-libraries", "commits inside the leader, 1 out"] as const;
const MANY_COMMITS = ["raft-libraries", "commits inside the leader, 1,000"] as const;
const ONE_BROKER = ["message-queue-kafka", "records of 100 bytes, one node"] as const;
const THREE_BROKERS = ["message-queue-kafka", "records of 100 bytes, 3 nodes"] as const;
const POSTGRES = "PostgreSQL, synchronous standby";
const orders = (peer?) => rounded(measured("reference-cluster-orders", "orders", peer));
const groupedSum = (peer?) =>
  rounded(measured("mapreduce-everyday", "everyday job: Q1 on Parquet, wall", peer));
const wordCount = (peer?) => rounded(measured("mapreduce", "word count of 500 MB, built-in", peer));
const ringLookups = (peer?) =>
  rounded(measured("consistent-hashing", "lookups, ring, 1,000", peer), 2);
const keyedSum = (peer?) => rounded(measured("stream", "map, filter, keyed sum", peer), 2);
const REDIS_LOCK =
  "redlock comparison: uncontended acquire and release with ioredis, no persistence";

/** The phrases that each README must contain, by its directory. */
const PHRASES = {
  ".": [
    `${rounded(measured(...ONE_COMMIT))}/s`,
    `hashicorp/raft: ${rounded(measured(...ONE_COMMIT, "hashicorp/raft"))}/s`,
    `${rounded(measured(...MANY_COMMITS))}/s`,
    `Dragonboat: ${rounded(measured(...MANY_COMMITS, "Dragonboat"))}/s`,
    `${orders()}/s`,
    `PostgreSQL: ${orders(POSTGRES)}/s`,
    `${groupedSum()} s`,
    `DuckDB: ${groupedSum("DuckDB")} s`,
    `${kvPuts()}/s`,
    `etcd: ${kvPuts(ETCD)}/s`,
    `${rounded(failover(), 2)} ms`,
    `etcd: ${rounded(failover(ETCD))} ms`,
    `${rounded(frozen())} ms`,
    `etcd: ${rounded(frozen(ETCD))} ms`,
    `${wordCount()} MB/s`,
    `DuckDB: ${wordCount("DuckDB, 2 threads")} MB/s`,
  ],
  "packages/transport": [
    `${rounded(measured("transport", "one-way"))} million one-way`,
    `${rounded(1_000 * measured("transport", "requests"))} requests`,
    `${rounded(1_000 * measured("transport", "round trip"), 2)} µs per round trip`,
  ],
  "packages/paxos": [
    `${ratio("paxos", "register: updates of 10,000 keys, each from one", "@quorate/raft, commit")} of Raft`,
  ],
  "packages/raft": [
    `${ratio(...MANY_COMMITS, "Dragonboat")} of Dragonboat`,
    `${ratio(...ONE_COMMIT, "hashicorp/raft")} of hashicorp/raft`,
    `${rounded(measured("raft-replicate", "replicate(), 1,000 calls"))} calls`,
    `${rounded(measured("raft-replicate", "replicate(), 1 call"))} ms`,
    `replaced in ${rounded(failover(), 2)} ms`,
  ],
  "packages/consistent-hashing": [
    `${ringLookups()} million lookups`,
    `${ringLookups("consistent-hash")} million and ${ringLookups("hashring")} million`,
  ],
  "packages/distributed-lock": [
    `${rounded(measured("distributed-lock-redlock", REDIS_LOCK), 2)} ms`,
  ],
  "packages/mapreduce": [
    `${groupedSum()} s, and ${groupedSum("DuckDB")} s`,
    `${wordCount()} MB/s`,
    `DuckDB at ${wordCount("DuckDB, 2 threads")} MB/s`,
  ],
  "packages/stream": [`${keyedSum()} million records`, `RxJS ${keyedSum("rxjs")} million`],
  "packages/kv": [
    `${kvPuts()} synced writes`,
    `${kvGets()} linearizable reads`,
    `${kvPuts(ETCD)} and ${kvGets(ETCD)}`,
  ],
  "packages/reference-cluster": [`${orders()} orders`, `PostgreSQL places ${orders(POSTGRES)}`],
  "packages/leaderless-store": [`${rounded(measured("leaderless-store", "writes"))} writes`],
  "packages/message-queue": [
    `${rounded(measured("message-queue-jobs", "jobs: process"))} jobs per second, ${ratio("message-queue-jobs", "jobs: process", "BullMQ")} times`,
    `${rounded(measured(...ONE_BROKER))} records per second to one node and ${rounded(measured(...THREE_BROKERS))}`,
    ...["Kafka, flush.messages=1", "Kafka, which never syncs"].map(
      (peer) => `${ratio(...ONE_BROKER, peer)} and ${ratio(...THREE_BROKERS, peer)} times`,
    ),
  ],
  "packages/file-system": [
    `creates small files ${ratio("file-system", "create", "HDFS")} times`,
    `reads them ${ratio("file-system", "read 4 KB", "HDFS")} times`,
    `large files ${ratio("file-system", "read 256 MB", "HDFS")} times`,
    `writes them at ${ratio("file-system", "write", "HDFS")} of`,
  ],
  "packages/records": [
    `CSV at ${ratio("records", "rows of CSV", "papaparse")} times`,
    `lines at ${ratio("records", "lines of JSON", "split and JSON.parse")} times`,
    `Parquet at ${ratio("records", "rows of Parquet", "hyparquet")} times`,
  ],
  "packages/sharding": [
    `${ratio("sharding", "writes of", "the store's own client")} times`,
    `fall to ${rounded(measured("sharding", "processes: writes"), 2)}`,
  ],
  "packages/simulation": [
    `${rounded(measured("simulation", "five Raft nodes, 100"), 2)} times faster`,
  ],
  "packages/transactions": [`${ratio("transactions", "transfers between", "2PC by hand")} of the`],
  "packages/wal": [
    `${rounded(measured("wal", "durable append of"))} ms`,
    `${rounded(measured("wal", "durable appends"))} MB/s`,
  ],
};

describe("the headline figures of a README equal the stored benchmark reports", () => {
  it.each(Object.entries(PHRASES))("%s", (directory, phrases) => {
    const readme = readFileSync(join(ROOT, directory, "README.md"), "utf8");
    expect(phrases.filter((phrase) => !readme.includes(phrase))).toEqual([]);
  });
});
