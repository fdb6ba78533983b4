import type { StateChange } from "@quorate/replication/replicate";
import { expectTypeOf } from "vitest";
import {
  type ActionEvent,
  connect,
  defineState,
  openBackup,
  replicate,
  type Replicated,
  type ReplicatedClient,
  replicateInMemory,
  type TestCluster,
  withSignal,
} from "../src/index.ts";

const shop = defineState({
  state: { soup: 10, name: "" },
  actions: {
    buy: (state, count: number) => (state.soup -= count),
    rename: (state, name: string) => (state.name = name),
  },
  queries: { has: (state, count: number) => state.soup >= count },
});
const client = await connect<typeof shop>({ nodes: "127.0.0.1:7001" });

const bound = withSignal(client, AbortSignal.abort());
expectTypeOf(bound.actions).toEqualTypeOf(client.actions);
expectTypeOf(bound.queries.has(1)).toEqualTypeOf<Promise<boolean>>();

client.onChange(
  (event) => event.kind !== "gap" && expectTypeOf(event.args).toEqualTypeOf<[count: number]>(),
  { eachAction: true, actions: ["buy"] },
);
client.onChange(
  (event) => event.kind !== "gap" && expectTypeOf(event.action).toEqualTypeOf<"buy" | "rename">(),
  { eachAction: true, onConnection: ({ isConnected }) => expectTypeOf(isConnected).toBeBoolean() },
);
client.onChange((change) => expectTypeOf(change.actions).toEqualTypeOf<readonly string[]>(), {
  actions: ["buy"],
});
// @ts-expect-error: only the declared actions can be chosen.
client.onChange(() => {}, { eachAction: true, actions: ["sell"] });

expectTypeOf((await openBackup<typeof shop>("backup")).state).toEqualTypeOf(shop.state);
expectTypeOf((await openBackup("backup")).state).toBeUnknown();

const cluster = await replicateInMemory(shop);
expectTypeOf(cluster).toExtend<TestCluster<typeof shop.state, typeof shop.actions>>();
expectTypeOf(cluster.client).toExtend<typeof client>();
expectTypeOf(cluster.client).toExtend<ReplicatedClient<typeof shop>>();
expectTypeOf((await cluster.restart(0)).queries).toEqualTypeOf(client.queries);
const inline = await replicateInMemory({
  state: { soup: 1 },
  actions: {},
  queries: { soup: (state) => state.soup },
});
expectTypeOf(inline.client.queries.soup()).toEqualTypeOf<Promise<number>>();

// Each result can be cast to a program's own extension of its type.
type Labeled<Base> = Base & { label: string };
type Shop = typeof shop;
expectTypeOf(cluster.nodes[0] as Labeled<Replicated<Shop["state"], Shop["actions"]>>).toBeObject();
expectTypeOf(cluster as Labeled<TestCluster<Shop["state"], Shop["actions"]>>).toBeObject();
expectTypeOf(client as Labeled<ReplicatedClient<Shop>>).toBeObject();

// A result and a value whose type omits the queries can be assigned to each other.
declare const typed: {
  node: Replicated<Shop["state"], Shop["actions"]>;
  cluster: TestCluster<Shop["state"], Shop["actions"]>;
  client: ReplicatedClient<Shop>;
};
const inferred = { node: await replicate({ ...shop, directory: "data" }), cluster, client };
expectTypeOf(inferred satisfies typeof typed).toBeObject();
expectTypeOf(typed satisfies typeof inferred).toBeObject();
// @ts-expect-error: a node has only the declared queries.
await inferred.node.queries.price();

// A complete fake of a client needs neither signals nor the options of listeners.
declare function onChange(
  listener: (event: ActionEvent<Shop["actions"]>) => void,
  options: { readonly eachAction: true },
): () => void;
declare function onChange(listener: (change: StateChange) => void): () => void;
const fake: typeof client = {
  actions: { buy: async () => 0, rename: async (name) => name },
  queries: { has: async () => true },
  onChange: (_listener) => () => {},
  metrics: () => client.metrics(),
  explain: () => [],
  reloadTls() {},
  async stop() {},
  async [Symbol.asyncDispose]() {},
};
fake.onChange = onChange;
fake.onChange = (_listener: unknown, _options?: { eachAction: true }) => () => {};

// Clients and clusters can be passed where less of the definition is known.
expectTypeOf(client satisfies ReplicatedClient<any>).toBeObject();
expectTypeOf(client satisfies ReplicatedClient<{ actions: Shop["actions"] }>).toBeObject();
expectTypeOf(cluster satisfies TestCluster<any, any>).toBeObject();
expectTypeOf(cluster satisfies TestCluster<Shop["state"], object>).toBeObject();
