import { expectTypeOf } from "vitest";
import {
  type ActionContext,
  type Actions,
  connect,
  defineState,
  replicate,
  type Replicated,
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

// A test can call an action with a context that has no timers, and replace `onChange`.
const stamp = {
  stamp(state) {
    state.atMs = this.now;
  },
} satisfies Actions<{ atMs: number }>;
declare const context: ActionContext;
stamp.stamp.call(context, { atMs: 0 });
await replicate({ directory: "data", state: { atMs: 0 }, actions: stamp });
const double: Pick<Replicated<object, object>, "onChange"> = {
  onChange:
    (_listener: (change: { index: number; actions: readonly string[] }) => void) => () => {},
};
expectTypeOf(double).toBeObject();

// A wrapper or a fake of `onChange` needs no annotations, and a union of nodes can call it.
const wrapper: typeof node.onChange = (listener) => node.onChange(listener);
const fake: Pick<typeof node, "onChange"> = {
  onChange(listener) {
    listener({ index: 1, actions: [] });
    return () => {};
  },
};
expectTypeOf(fake).toEqualTypeOf<{ onChange: typeof wrapper }>();
for (const source of [node, shop] as const) {
  source.onChange((change) => expectTypeOf(change.actions).toEqualTypeOf<readonly string[]>());
}
