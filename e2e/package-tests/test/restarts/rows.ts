import { startPostgres } from "@quorate/servers";
import { onTestFinished } from "vitest";
import type { Deployment, Environment } from "./deployment.ts";
import type { Order, Outcome } from "./restart.ts";

export interface Row {
  readonly name: string;
  /** The page in `docs` from which the program is copied. */
  readonly page: string;
  /** The file in `programs` that is restarted. */
  readonly program: string;
  /** Number of processes that run concurrently, each with its own `INDEX`. @default 1 */
  readonly members?: number;
  /** Programs that start first, and keep running. */
  readonly servers?: readonly string[];
  /** Programs that start last and submit work, unless `program` calls `load` itself. */
  readonly loads?: readonly string[];
  /** Whether the row is skipped without PostgreSQL. */
  readonly needsPostgres?: boolean;
  /** The documented outcome of an overlapping start, if the two processes cannot both run. */
  readonly overlap?: "in-use" | "fenced";
  /** Faults that the nature of the object causes. The guide must state the reason. */
  readonly exception?: {
    readonly kind: keyof Outcome["faults"];
    readonly matching: RegExp;
    readonly order?: Order;
    readonly reason: string;
  };
  prepare?(deployment: Deployment): Promise<void>;
  environment?(ports: readonly number[]): Environment;
}

const CLUSTER = { members: 3, overlap: "in-use" } as const;
const QUEUE = { servers: ["queue-node.mjs"], loads: ["queue-load.mjs"] };
const POSTGRES = {
  needsPostgres: true,
  async prepare({ environment }: Deployment) {
    const server = await startPostgres({ wal_level: "logical" });
    onTestFinished(() => server.stop());
    environment["DATABASE_URL"] = `postgres://postgres@127.0.0.1:${server.port}/postgres`;
  },
};

const REFUSED = {
  kind: "failed",
  matching: /: ECONNREFUSED: /,
  order: "stop first",
  reason: "The port refuses connections until the successor listens. Nothing was sent.",
} as const;

export const ROWS: readonly Row[] = [
  {
    name: "transport",
    page: "reference/transport-shutdown.md",
    program: "transport.mjs",
    loads: ["transport-load.mjs"],
  },
  {
    name: "replicate() node",
    page: "reference/replication-production.md",
    program: "replicate-node.mjs",
    ...CLUSTER,
  },
  {
    name: "replicate() client",
    page: "reference/replication-clients.md",
    program: "replicate-client.mjs",
    servers: ["replicate-server.mjs"],
  },
  {
    name: "Raft log",
    page: "reference/raft-operations.md",
    program: "log.mjs",
    environment: () => ({ ALGORITHM: "raft" }),
    ...CLUSTER,
  },
  {
    name: "Paxos log",
    page: "reference/raft-operations.md",
    program: "log.mjs",
    environment: () => ({ ALGORITHM: "paxos" }),
    ...CLUSTER,
  },
  {
    name: "register",
    page: "reference/paxos-register-operations.md",
    program: "register.mjs",
    ...CLUSTER,
  },
  {
    name: "kv node",
    page: "reference/kv.md",
    program: "kv-node.mjs",
    loads: ["kv-client.mjs"],
    ...CLUSTER,
  },
  {
    name: "kv client",
    page: "reference/kv.md",
    program: "kv-client.mjs",
    servers: ["kv-server.mjs"],
  },
  {
    name: "locks",
    page: "reference/distributed-lock-shutdown.md",
    program: "locks.mjs",
    ...POSTGRES,
    exception: {
      kind: "failed",
      matching: /: stopped: /,
      reason: "A caller that still waits for its lock is rejected. Its body has not started.",
    },
  },
  {
    name: "election",
    page: "reference/distributed-lock-election.md",
    program: "election.mjs",
    members: 2,
    ...POSTGRES,
  },
  {
    name: "election in a loop",
    page: "reference/distributed-lock-election.md",
    program: "election-loop.mjs",
    members: 2,
    ...POSTGRES,
    exception: {
      kind: "exits",
      matching: /process\.exit/,
      reason: "The loop ignores every error, and so never ends.",
    },
  },
  {
    name: "dispatcher",
    page: "balance-requests.md",
    program: "dispatcher.mjs",
    servers: ["backend.mjs"],
  },
  {
    name: "proxy",
    page: "reference/load-balancer-http-shutdown.md",
    program: "proxy.mjs",
    servers: ["backend.mjs"],
    loads: ["proxy-load.mjs"],
    exception: REFUSED,
  },
  { name: "job worker", page: "reference/message-queue-jobs.md", program: "worker.mjs", ...QUEUE },
  { name: "subscriber", page: "reference/message-queue.md", program: "subscriber.mjs", ...QUEUE },
  {
    name: "subscriber with queue.stop()",
    page: "reference/message-queue.md",
    program: "subscriber-stop.mjs",
    ...QUEUE,
  },
  {
    name: "saga",
    page: "reference/transactions-sagas.md",
    program: "saga.mjs",
    environment: () => ({ GRACE_MS: 10_000 }),
    ...QUEUE,
    ...POSTGRES,
  },
  {
    name: "saga that is aborted",
    page: "reference/transactions-sagas.md",
    program: "saga.mjs",
    environment: () => ({ GRACE_MS: 0 }),
    ...QUEUE,
    ...POSTGRES,
    exception: {
      kind: "repeated",
      matching: /^started /,
      reason: "A step that was aborted runs again, with the same key.",
    },
  },
  {
    name: "stream run on files",
    page: "reference/stream-operations.md",
    program: "stream-files.mjs",
    loads: ["stream-files-load.mjs"],
    overlap: "in-use",
  },
  {
    name: "stream run on PostgreSQL",
    page: "reference/stream-postgres-pipelines.md",
    program: "stream-postgres.mjs",
    servers: ["stream-postgres-load.mjs"],
    overlap: "fenced",
    ...POSTGRES,
    exception: {
      kind: "repeated",
      matching: /^started /,
      order: "start first",
      reason:
        "A fenced run cannot store a last checkpoint, so its successor processes the later records again. The output has each once.",
    },
  },
  {
    name: "MapReduce worker",
    page: "reference/mapreduce-restarts.md",
    program: "mapreduce-worker.mjs",
    loads: ["mapreduce-master.mjs"],
    exception: {
      kind: "repeated",
      matching: / map-/,
      reason: "A worker's running tasks are aborted, and its map output leaves with it.",
    },
  },
  {
    name: "WebHDFS",
    page: "reference/file-system-webhdfs.md",
    program: "webhdfs.mjs",
    servers: ["file-system-node.mjs"],
    loads: ["webhdfs-load.mjs"],
  },
  {
    name: "service of the guide",
    page: "graceful-shutdown.md",
    program: "service.mts",
    servers: ["queue-node.mjs", "service-backend.mjs"],
    loads: ["queue-load.mjs", "proxy-load.mjs"],
    environment: (ports) => ({
      PORT: ports[0]!,
      BACKEND: `http://127.0.0.1:${ports[2]}`,
      QUEUE: `127.0.0.1:${ports[3]}`,
    }),
    ...POSTGRES,
    exception: REFUSED,
  },
];
