import { connectKv, type ConnectKvOptions, type KvNodeOptions, startKvNode } from "@quorate/kv";
import { kvInput, kvSplits } from "@quorate/kv/mapreduce";
import { serveKafka } from "@quorate/message-queue/kafka";
import { replicate } from "@quorate/raft";
import { startMember } from "@quorate/replication/member";

/** Stands for an argument that is not under test. */
declare const other: never;
const directory = "data";
const input = { clusterId: "shop", stores: [], prefix: "" };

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

// A type argument checks the addresses of a named type.
void ({ directory, listen: "a:7000" } satisfies KvNodeOptions<string>);
// @ts-expect-error: a port alone is not an address.
void ({ directory, listen: 7_000 } satisfies KvNodeOptions<string>);
void ({ nodes: "a:7000" } satisfies ConnectKvOptions<string>);
// @ts-expect-error: a port alone is not an address.
void ({ nodes: 7_000 } satisfies ConnectKvOptions<string>);
