/** A benchmark case on the Performance page. Labels default to those of the report. */
export interface PublishedCase {
  /** Selects the first case whose name starts with this text. */
  readonly prefix: string;
  readonly title?: string;
  /** The label of Quorate's bar. @default "Quorate" */
  readonly name?: string;
  /** Labels for peers, by their names in the report. */
  readonly peerNames?: Readonly<Record<string, string>>;
  /** Peers that are not drawn, because another case gives their figure. */
  readonly omit?: readonly string[];
  /** If set, the bars are multiples of this peer's figure. */
  readonly relativeTo?: string;
  /** If set, the case's `limit` is drawn as a bar with this label. */
  readonly limitName?: string;
}

const PAXOS_LOG = {
  name: "Multi-Paxos",
  peerNames: { "Raft, same set-up": "Raft" },
  relativeTo: "Raft, same set-up",
};
const OTHER_LOGS = ["Quorate's Paxos", "Quorate's Zab"];

/** The cases that the Performance page shows in each chart. */
export const PUBLISHED_CASES: Readonly<Record<string, readonly PublishedCase[]>> = {
  transport: [
    { prefix: "one-way" },
    { prefix: "round trip" },
    { prefix: "requests" },
    { prefix: "one stream" },
  ],
  "raft-libraries": [
    { prefix: "commits inside the leader, 1 outstanding", omit: OTHER_LOGS },
    { prefix: "commits inside the leader, 64 outstanding", omit: OTHER_LOGS },
    { prefix: "commits inside the leader, 1,000 outstanding", omit: OTHER_LOGS },
  ],
  raft: [
    { prefix: "replicate(), 1,000 calls", omit: ["Raft's byte-level API"] },
    { prefix: "replicate(), 1 call", omit: ["Raft's byte-level API"] },
    { prefix: "failover after the leader's process is killed", name: "Quorate's Raft" },
    { prefix: "failover after the leader's process is frozen", name: "Quorate's Raft" },
  ],
  paxos: [
    { prefix: "log: commits", ...PAXOS_LOG },
    { prefix: "log: commit,", ...PAXOS_LOG },
    {
      prefix: "register: updates of 10,000 keys, each from one",
      name: "Paxos register",
      peerNames: { "@quorate/raft, commit": "Raft log" },
      relativeTo: "@quorate/raft, commit",
    },
  ],
  "consistent-hashing": [
    { prefix: "lookups, ring, 1,000" },
    { prefix: "add a node to 1,000 nodes, ring" },
    { prefix: "xxh32 of 64" },
  ],
  "distributed-lock": [
    {
      prefix: "redlock comparison: uncontended acquire and release with ioredis, no persistence",
      title: "Redis without persistence: uncontended acquire and release",
      name: "Quorate with ioredis",
      peerNames: {
        "ours with node-redis": "Quorate with node-redis",
        "npm redlock 5.0.0-beta.2 with ioredis": "redlock 5.0.0-beta.2 with ioredis",
      },
    },
    { prefix: "etcd: uncontended" },
    { prefix: "semaphore on Redis: 400 jobs of 20 ms, 100 permits" },
  ],
  "load-balancer": [
    { prefix: "proxy, GET of 128 bytes," },
    { prefix: "proxy, POST of 16 KiB," },
    { prefix: "GET by undici's fetch" },
  ],
  "mapreduce-everyday": [
    { prefix: "everyday job: Q1 on CSV, wall" },
    { prefix: "everyday job: Q1 on Parquet, wall" },
    { prefix: "everyday job: inverted index without combine, wall" },
    { prefix: "everyday job: PageRank, wall" },
  ],
  mapreduce: [
    { prefix: "word count of 500 MB, built-in" },
    { prefix: "small job" },
    { prefix: "external sort of" },
  ],
  stream: [
    { prefix: "map, filter, keyed sum", limitName: "plain loop" },
    { prefix: "copy lines" },
    { prefix: "read a Kafka topic" },
  ],
  kv: [
    { prefix: "puts of 256 B through", omit: ["bare Raft"] },
    { prefix: "linearizable gets" },
    {
      prefix: "put of 256 B over 100000 keys on LMDB",
      name: "LMDB engine",
      peerNames: { "the in-memory engine": "in-memory engine" },
    },
  ],
  "reference-cluster": [{ prefix: "orders with equal work", name: "The demo, with three shards" }],
};
