import type { ClusterApp } from "@quorate/cluster/app";
import { makeCertificates } from "@quorate/cluster/machines";
import { connectKv, type ConnectKvOptions, type KvNodeOptions, startKvNode } from "@quorate/kv";
import { kvInput, type KvInputOptions, kvSplits } from "@quorate/kv/mapreduce";
import { KvTables } from "@quorate/kv/stream";
import type { Endpoint, LoadBalancer } from "@quorate/load-balancer";
import { startWorker } from "@quorate/mapreduce/cluster";
import { type KafkaOptions, serveKafka } from "@quorate/message-queue/kafka";
import { replicate, type ReplicateOptions } from "@quorate/raft";
import { startCluster } from "@quorate/reference-cluster";
import { type MemberOptions, startMember } from "@quorate/replication/member";
import type { ReplicatedMetrics } from "@quorate/replication/replicate";
import { fileCheckpoints } from "@quorate/stream";
import { filesSink, filesSource } from "@quorate/stream/files";
import { lmdbState } from "@quorate/stream/lmdb";

/** Stands for an argument that is not under test. */
declare const other: never;
declare const app: ClusterApp;
declare const path: string | undefined;
const directory = "data";
const input = { clusterId: "shop", stores: [], prefix: "" };

// A call checks each option that is `any` in its named type.
void app.start({ dataDirectory: path });
// @ts-expect-error: a path is a string.
void app.start({ dataDirectory: 1 });
void app.openDataDirectory({ dataDirectory: path });
// @ts-expect-error: a path is a string.
void app.openDataDirectory({ dataDirectory: 1 });
void startCluster({ dataDirectory: path });
// @ts-expect-error: a path is a string.
void startCluster({ dataDirectory: 1 });
void makeCertificates({ cluster: "shop", machines: {}, folder: path });
// @ts-expect-error: a path is a string.
void makeCertificates({ cluster: "shop", machines: {}, folder: 1 });
void startWorker({ masters: [], folder: path }, other);
// @ts-expect-error: a path is a string.
void startWorker({ masters: [], folder: 1 }, other);
void fileCheckpoints({ dir: path });
// @ts-expect-error: a path is a string.
void fileCheckpoints({ dir: 1 });
void filesSink({ encode: String, folder: path });
// @ts-expect-error: a path is a string.
void filesSink({ encode: String, folder: 1 });
void filesSource({ format: other, folder: path });
// @ts-expect-error: a path is a string.
void filesSource({ format: other, folder: 1 });
void lmdbState({ folder: path });
// @ts-expect-error: a path is a string.
void lmdbState({ folder: 1 });
void new KvTables({ prefix: "", windows: [], keptMs: 1 });
// @ts-expect-error: a duration is a number.
void new KvTables({ prefix: "", windows: [], keptMs: "1h" });
void startKvNode({ directory, listen: "a:7000" });
// @ts-expect-error: a port alone is not an address.
void startKvNode({ directory, listen: 7_000 });
void connectKv({ nodes: "a:7000" });
// @ts-expect-error: a port alone is not an address.
void connectKv({ nodes: 7_000 });
void kvInput({ ...input, nodes: { a: "a:7000" } });
// @ts-expect-error: a port alone is not an address.
void kvInput({ ...input, nodes: { a: 7_000 } });
void kvSplits({ ...input, nodes: { a: "a:7000" } });
// @ts-expect-error: a port alone is not an address.
void kvSplits({ ...input, nodes: { a: 7_000 } });
void serveKafka(other, { advertise: "a:7000" });
// @ts-expect-error: a port alone is not an address.
void serveKafka(other, { advertise: 7_000 });
void startMember({ directory, join: "a:7000" }, other);
// @ts-expect-error: a port alone is not an address.
void startMember({ directory, join: 7_000 }, other);
void replicate({ directory, state: {}, actions: {}, peers: ["a:7000"] });
// @ts-expect-error: a port alone is not an address.
void replicate({ directory, state: {}, actions: {}, peers: [7_000] });

// A type argument checks the addresses of a named type.
void ({ directory, listen: "a:7000" } satisfies KvNodeOptions<string>);
// @ts-expect-error: a port alone is not an address.
void ({ directory, listen: 7_000 } satisfies KvNodeOptions<string>);
void ({ nodes: "a:7000" } satisfies ConnectKvOptions<string>);
// @ts-expect-error: a port alone is not an address.
void ({ nodes: 7_000 } satisfies ConnectKvOptions<string>);

// The remedies in docs/upgrading.md compile.
declare const metrics: ReplicatedMetrics;
declare const key: keyof ReplicatedMetrics;
void ((metrics[key] ?? 0) satisfies number);

declare const balancer: LoadBalancer;
void ({
  ...balancer,
  update: (endpoints: readonly Endpoint[]) =>
    balancer.update(endpoints.filter(({ id }) => id !== "a")),
} satisfies LoadBalancer);

// A named type checks the addresses that are assigned to it.
void ({ directory, listen: path } satisfies KvNodeOptions);
// @ts-expect-error: a port alone is not an address.
void ({ directory, listen: 7_000 } satisfies KvNodeOptions);
void ({ directory, peers: [path] } satisfies MemberOptions);
// @ts-expect-error: a port alone is not an address.
void ({ directory, peers: [7_000] } satisfies MemberOptions);
void ({ directory, state: {}, actions: {}, join: path } satisfies ReplicateOptions<{}, {}>);
// @ts-expect-error: a port alone is not an address.
void ({ directory, state: {}, actions: {}, join: 7_000 } satisfies ReplicateOptions<{}, {}>);
void ({ nodes: path } satisfies ConnectKvOptions);
// @ts-expect-error: a port alone is not an address.
void ({ nodes: 7_000 } satisfies ConnectKvOptions);
void ({ ...input, nodes: { a: path } } satisfies KvInputOptions);
// @ts-expect-error: a port alone is not an address.
void ({ ...input, nodes: { a: 7_000 } } satisfies KvInputOptions);
void ({ advertise: path } satisfies KafkaOptions);
// @ts-expect-error: a port alone is not an address.
void ({ advertise: 7_000 } satisfies KafkaOptions);
