/** A benchmark case on the Performance page. Labels default to those of the report. */
export interface PublishedCase {
  /** Selects the first case whose name starts with this text. */
  readonly prefix: string;
  readonly title?: string;
  /** The label of Quorate's bar. @default "Quorate" */
  readonly name?: string;
  /** Labels for peers, by their names in the report. */
  readonly peerNames?: Readonly<Record<string, string>>;
  /** If set, the case's `limit` is drawn as a bar with this label. */
  readonly limitName?: string;
}

const PAXOS_LOG = { name: "Multi-Paxos", peerNames: { "Raft, same set-up": "Raft" } };

/** The cases that the Performance page shows for each package. */
export const PUBLISHED_CASES: Readonly<Record<string, readonly PublishedCase[]>> = {
  transport: [
    { prefix: "one-way" },
    { prefix: "round trip" },
    { prefix: "requests" },
    { prefix: "one stream" },
  ],
  raft: [
    { prefix: "replicate(), 1,000 calls" },
    { prefix: "replicate(), 1 call" },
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
    { prefix: "puts of 256 B through" },
    { prefix: "linearizable gets" },
    {
      prefix: "put of 256 B over 100000 keys on LMDB",
      name: "LMDB engine",
      peerNames: { "the in-memory engine": "in-memory engine" },
    },
  ],
  "reference-cluster": [{ prefix: "orders over HTTP", name: "Quorate with three shards" }],
};
