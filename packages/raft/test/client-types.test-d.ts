import { expectTypeOf } from "vitest";
import {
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

// A type that omits the queries accepts a result that has some, and offers none.
declare const typed: {
  node: Replicated<Shop["state"], Shop["actions"]>;
  cluster: TestCluster<Shop["state"], Shop["actions"]>;
  client: ReplicatedClient<Shop>;
};
const inferred = { node: await replicate({ ...shop, directory: "data" }), cluster, client };
expectTypeOf(inferred satisfies typeof typed).toBeObject();
// @ts-expect-error: the type has no queries.
await typed.node.queries.has(1);
// @ts-expect-error: the type has no queries.
await typed.cluster.client.queries.has(1);
// @ts-expect-error: a node has only the declared queries.
await inferred.node.queries.price();

// Clients and clusters can be passed where less of the definition is known.
expectTypeOf(client satisfies ReplicatedClient<any>).toBeObject();
expectTypeOf(client satisfies ReplicatedClient<{ actions: Shop["actions"] }>).toBeObject();
expectTypeOf(cluster satisfies TestCluster<any, any>).toBeObject();
