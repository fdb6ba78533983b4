import { expectTypeOf } from "vitest";
import { type ConnectKvOptions, connectKv, type KvNodeOptions, startKvNode } from "../src/index.ts";
import type { KvInputOptions } from "../src/mapreduce/index.ts";
import { KvTables } from "../src/stream/index.ts";

const node = await startKvNode({ directory: "data", listen: "127.0.0.1:7101" });
const kv = await connectKv({ nodes: [node.address, { host: "b", port: 7_101 }] });

const outcome = await kv.put("order/1", "soup for two");
expectTypeOf(outcome.kind).toEqualTypeOf<"committed" | "rejected" | "unknown">();
if (outcome.kind === "committed") expectTypeOf(outcome.result.revision).toEqualTypeOf<number>();
else expectTypeOf(outcome.reason).toBeString();
expectTypeOf(await kv.getString("order/1")).toEqualTypeOf<string | undefined>();
expectTypeOf((await kv.get("order/1"))?.value).toEqualTypeOf<Uint8Array | undefined>();

// @ts-expect-error: only a committed write has a result.
void outcome.result;
// @ts-expect-error: the key may be absent.
void (await kv.get("order/1")).value;
// @ts-expect-error: a value is a string or bytes.
await kv.put("order/1", { dish: "soup" });
// @ts-expect-error: a node needs an address.
await startKvNode({ directory: "data" });
// @ts-expect-error: a port alone is not an address.
await startKvNode({ directory: "data", listen: 7_101 });
// @ts-expect-error: a port alone is not an address.
await connectKv({ nodes: [7_101] });

// @ts-expect-error A port alone is not an address.
void ({ directory: "data", listen: 7_000 } satisfies KvNodeOptions);
// @ts-expect-error A port alone is not an address.
void ({ nodes: 7_000 } satisfies ConnectKvOptions);
// @ts-expect-error A port alone is not an address.
void ({ a: 7_000 } satisfies KvInputOptions["nodes"]);
expectTypeOf<KvNodeOptions<string>["listen"]>().toEqualTypeOf<string>();
// @ts-expect-error `retentionMs` is required.
void new KvTables({ prefix: "t/", windows: [] });
expectTypeOf(kv.metrics()).toBeObject();
expectTypeOf((await kv.cache("order/")).metrics().revision).toBeNumber();
