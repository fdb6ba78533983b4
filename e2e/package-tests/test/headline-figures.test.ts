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
/** Replaces OURS and THEIRS in a phrase with Quorate's result and the peer's. */
const compared = (phrase, report, prefix, peer) =>
  phrase
    .replace("OURS", rounded(measured(report, prefix)))
    .replace("THEIRS", rounded(measured(report, prefix, peer)));
const leaderCalls = rounded(measured("raft-replicate", "replicate(), 1,000 calls"));
const clientCalls = rounded(measured("raft-replicate", "a client of replicate(), 1,000 calls"));
const ONE_COMMIT = ["raft-libraries", "commits inside the leader, 1 out"] as const;
const MANY_COMMITS = ["raft-libraries", "commits inside the leader, 1,000"] as const;
const ONE_BROKER = ["message-queue-kafka", "records of 100 bytes, one node"] as const;
const THREE_BROKERS = ["message-queue-kafka", "records of 100 bytes, 3 nodes"] as const;
const REGISTER = [
  "paxos",
  "register: updates of 10,000 keys, each from one",
  "@quorate/raft, commit",
] as const;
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
    `${leaderCalls} calls per second inside the leader, and ${clientCalls} from a client`,
  ],
  "packages/transport": [
    `${rounded(measured("transport", "one-way"))} million one-way`,
    `${rounded(1_000 * measured("transport", "requests"))} requests`,
    `${rounded(1_000 * measured("transport", "round trip"), 2)} µs per round trip`,
  ],
  "packages/paxos": [
    compared(
      "OURS commits per second against THEIRS",
      "paxos",
      "log: commits",
      "Raft, same set-up",
    ),
    compared(`OURS per second, ${ratio(...REGISTER)} of Raft's THEIRS`, ...REGISTER),
  ],
  "packages/raft": [
    compared(
      "OURS commands per second with 1,000 in flight, against Dragonboat's THEIRS",
      ...MANY_COMMITS,
      "Dragonboat",
    ),
    compared("hashicorp/raft: OURS against THEIRS", ...ONE_COMMIT, "hashicorp/raft"),
    `${leaderCalls} calls`,
    `${clientCalls} from a`,
    `${rounded(measured("raft-replicate", "replicate(), 1 call"))} ms`,
    `replaced in ${rounded(failover(), 2)} ms`,
  ],
  "packages/consistent-hashing": [
    `${ringLookups()} million lookups`,
    `${ringLookups("consistent-hash")} million and ${ringLookups("hashring")} million`,
  ],
  "packages/distributed-lock": [
    `${rounded(measured("distributed-lock-redlock", REDIS_LOCK), 2)} ms`,
    `${rounded(measured("distributed-lock-redlock", REDIS_LOCK, "npm redlock 5.0.0-beta.2 with ioredis"), 2)} ms of npm`,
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
  "packages/reference-cluster": [
    `${orders()} orders`,
    `PostgreSQL, which places ${orders(POSTGRES)}`,
  ],
  "packages/leaderless-store": [`${rounded(measured("leaderless-store", "writes"))} writes`],
  "packages/message-queue": [
    compared(
      "OURS jobs per second, against BullMQ's THEIRS",
      "message-queue-jobs",
      "jobs: process",
      "BullMQ",
    ),
    `${rounded(measured(...ONE_BROKER))} records per second to one node and ${rounded(measured(...THREE_BROKERS))}`,
    ...["Kafka, flush.messages=1", "Kafka, which never syncs"].map(
      (peer) =>
        `${rounded(measured(...ONE_BROKER, peer))} and ${rounded(measured(...THREE_BROKERS, peer))} with`,
    ),
  ],
  "packages/file-system": [
    compared("creates OURS small files per second against THEIRS", "file-system", "create", "HDFS"),
    compared("reads OURS against THEIRS", "file-system", "read 4 KB", "HDFS"),
    compared("large files at OURS MB/s against THEIRS", "file-system", "read 256 MB", "HDFS"),
    compared("writes them at OURS MB/s against THEIRS", "file-system", "write", "HDFS"),
  ],
  "packages/records": [
    compared(
      "CSV at OURS MB/s, level with papaparse at THEIRS",
      "records",
      "rows of CSV",
      "papaparse",
    ),
    compared(
      "lines at OURS MB/s, against THEIRS",
      "records",
      "lines of JSON",
      "split and JSON.parse",
    ),
    compared(
      "Parquet at OURS million rows per second, against THEIRS",
      "records",
      "rows of Parquet",
      "hyparquet",
    ),
  ],
  "packages/sharding": [
    compared(
      "OURS writes per second, level with the store's own client at THEIRS",
      "sharding",
      "writes of",
      "the store's own client",
    ),
    `fall to ${rounded(measured("sharding", "processes: writes"), 2)}`,
  ],
  "packages/simulation": [
    `${rounded(measured("simulation", "five Raft nodes, 100"), 2)} times faster`,
  ],
  "packages/transactions": [
    compared(
      "OURS transfers per second are level with the hand-written THEIRS",
      "transactions",
      "transfers between",
      "2PC by hand",
    ),
  ],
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

it("the README calls a comparison level exactly if the figures differ by at most a quarter", () => {
  const [, section] = /^## Speed\n([^]*?)^## /m.exec(readFileSync(join(ROOT, "README.md"), "utf8"));
  const rows = section.match(/^\|.*/gm).slice(2);
  const figureIn = (cell) => Number(/\d[\d,.]*/.exec(cell)[0].replaceAll(",", ""));
  const wrong = rows.filter((row) => {
    const [ours, theirs, ahead] = row.split("|").slice(-4);
    const figures = [figureIn(ours), figureIn(theirs)];
    const isLevel = Math.max(...figures) <= 1.25 * Math.min(...figures);
    return isLevel !== (ahead.trim() === "level");
  });
  expect(rows).not.toEqual([]);
  expect(wrong).toEqual([]);
});
