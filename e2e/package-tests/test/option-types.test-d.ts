import type { ClusterApp } from "@quorate/cluster/app";
import { makeCertificates } from "@quorate/cluster/machines";
import { connectKv, type ConnectKvOptions, type KvNodeOptions, startKvNode } from "@quorate/kv";
import { kvInput, kvSplits } from "@quorate/kv/mapreduce";
import { KvTables } from "@quorate/kv/stream";
import type { Endpoint, LoadBalancer } from "@quorate/load-balancer";
import { startWorker } from "@quorate/mapreduce/cluster";
import { serveKafka } from "@quorate/message-queue/kafka";
import { replicate } from "@quorate/raft";
import { startCluster } from "@quorate/reference-cluster";
import { startMember } from "@quorate/replication/member";
import type { ReplicatedMetrics } from "@quorate/replication/replicate";
import { fileCheckpoints } from "@quorate/stream";
import { filesSink, filesSource } from "@quorate/stream/files";
import { lmdbState } from "@quorate/stream/lmdb";

/** Stands for an argument that is not under test. */
declare const other: never;
declare const app: ClusterApp;
declare const setting: unknown;
const directory = "data";
const input = { clusterId: "shop", stores: [], prefix: "" };

// A deprecated option accepts a value of any type.
void app.start({ dataDirectory: setting });
void app.openDataDirectory({ dataDirectory: setting });
void startCluster({ dataDirectory: setting });
void makeCertificates({ cluster: "shop", machines: {}, folder: setting });
void startWorker({ masters: [], folder: setting }, other);
void fileCheckpoints({ dir: setting });
void filesSink({ encode: String, folder: setting });
void filesSource({ format: other, folder: setting });
void lmdbState({ folder: setting });
void new KvTables({ prefix: "", windows: [], keptMs: setting });

// A call checks its addresses.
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

// A named type accepts any address, and is an interface into which a program can merge.
declare module "@quorate/kv" {
  interface ConnectKvOptions {
    readonly timeoutMs?: number;
  }
}
void ({ directory, listen: setting } satisfies KvNodeOptions);
void ({ nodes: setting } satisfies ConnectKvOptions);

// A type argument checks the addresses of a named type.
void ({ directory, listen: "a:7000" } satisfies KvNodeOptions<string>);
// @ts-expect-error: a port alone is not an address.
void ({ directory, listen: 7_000 } satisfies KvNodeOptions<string>);
void ({ nodes: "a:7000" } satisfies ConnectKvOptions<string>);
// @ts-expect-error: a port alone is not an address.
void ({ nodes: 7_000 } satisfies ConnectKvOptions<string>);

// The remedies in docs/upgrading*.md compile.
declare const metrics: ReplicatedMetrics;
declare const key: keyof ReplicatedMetrics;
void ((metrics[key] ?? 0) satisfies number);

declare const balancer: LoadBalancer;
void ({
  ...balancer,
  update: (endpoints: readonly Endpoint[]) =>
    balancer.update(endpoints.filter(({ id }) => id !== "a")),
} satisfies LoadBalancer);
