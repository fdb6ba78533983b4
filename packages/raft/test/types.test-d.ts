import { expectTypeOf } from "vitest";
import {
  type Actions,
  connect,
  defineState,
  replicate,
  type ReplicateOptions,
} from "../src/index.ts";

const shop = await replicate({
  directory: "data",
  state: { soup: 100 },
  actions: {
    buy(state, count: number) {
      expectTypeOf(state).toEqualTypeOf<{ soup: number }>();
      return (state.soup -= count);
    },
  },
});

expectTypeOf(shop.actions.buy).parameters.toEqualTypeOf<[count: number]>();
expectTypeOf(shop.actions.buy(2)).toEqualTypeOf<Promise<number>>();
expectTypeOf(shop.read((state) => state.soup)).toEqualTypeOf<Promise<number>>();
expectTypeOf(shop.readLocal((state) => state.soup > 0)).toEqualTypeOf<boolean>();

// @ts-expect-error: an argument has the type that the action declares.
await shop.actions.buy("2");
// @ts-expect-error: only the declared actions exist.
await shop.actions.sell(2);
// @ts-expect-error: the state has only the declared fields.
await shop.read((state) => state.bread);
// @ts-expect-error: a node needs a directory.
await replicate({ state: {}, actions: {} });
// @ts-expect-error: a port alone is not an address.
await replicate({ directory: "data", listen: 7_001, state: {}, actions: {} });

const booking = defineState({
  state: { holders: new Map<string, string>() },
  actions: {
    hold(state, seat: string, holder: string) {
      this.schedule(seat, this.now + 60_000, "release", seat);
      return state.holders.set(seat, holder).size;
    },
    release: (state, seat: string) => state.holders.delete(seat),
  },
  queries: { holderOf: (state, seat: string) => state.holders.get(seat) },
});
const node = await replicate({ ...booking, directory: "data", serveClients: { maxClients: 10 } });
const client = await connect<typeof booking>({ nodes: "127.0.0.1:7001" });

expectTypeOf(client.actions).toEqualTypeOf(node.actions);
expectTypeOf(client.actions.hold("1A", "ada")).toEqualTypeOf<Promise<number>>();
expectTypeOf(client.queries.holderOf("1A")).toEqualTypeOf<Promise<string | undefined>>();
// @ts-expect-error: a query has the arguments that it declares.
await client.queries.holderOf(1);
// @ts-expect-error: only the declared queries exist.
await client.queries.priceOf("1A");

client.onChange((change) => expectTypeOf(change.actions).toEqualTypeOf<readonly string[]>());
node.onChange((event) => expectTypeOf(event.kind).toEqualTypeOf<"action" | "gap">(), {
  eachAction: true,
});
client.onChange(
  (event) => {
    if (event.kind === "gap" || event.action !== "hold") return;
    expectTypeOf(event.args).toEqualTypeOf<[seat: string, holder: string]>();
  },
  { eachAction: true },
);
node.onChange(
  (event) =>
    event.kind === "action" && expectTypeOf(event.action).toEqualTypeOf<"hold" | "release">(),
  { eachAction: true },
);

// Actions that are defined separately can use timers.
const stamp = {
  stamp(state) {
    state.atMs = this.now;
    this.schedule("again", this.now + 1, "stamp");
  },
} satisfies Actions<{ atMs: number }>;
const options: ReplicateOptions<{ atMs: number }, typeof stamp> = {
  directory: "data",
  state: { atMs: 0 },
  actions: stamp,
  // @ts-expect-error: a port alone is not an address, in the type of the options too.
  listen: 7_001,
};
await replicate(options);
await connect<typeof booking>({ ...booking, nodes: "127.0.0.1:7001" });

expectTypeOf(node.metrics().timers).toBeNumber();
expectTypeOf(node.metrics().clients).toBeNumber();

// A union of nodes can call `onChange`.
for (const source of [node, shop] as const) {
  source.onChange((change) => expectTypeOf(change.actions).toEqualTypeOf<readonly string[]>());
}
