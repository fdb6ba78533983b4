import { expectTypeOf } from "vitest";
import {
  connect,
  defineState,
  type EventContext,
  replicate,
  type Replicated,
  type ReplicatedClient,
  replicateInMemory,
  subscribe,
  type TimerContext,
} from "../src/index.ts";

type ChatEvent = { type: "posted"; text: string } | { type: "closed" };

const chat = defineState({
  state: { rooms: new Map<string, string[]>() },
  events: {} as ChatEvent,
  actions: {
    post(state, room: string, text: string) {
      expectTypeOf(this).toExtend<EventContext<ChatEvent>>();
      this.emit(room, { type: "posted", text });
      // @ts-expect-error: only the declared events can be emitted.
      this.emit(room, { type: "opened" });
      return state.rooms.get(room)!.push(text);
    },
  },
  queries: {
    posts: (state, room: string) => state.rooms.get(room) ?? [],
    count: (state) => state.rooms.size,
  },
});
const client = await connect<typeof chat>({ nodes: "127.0.0.1:7001" });
const node = await replicate({ ...chat, directory: "data" });
const cluster = await replicateInMemory(chat);
expectTypeOf(node.actions.post("a", "hello")).toEqualTypeOf<Promise<number>>();

for (const source of [client, node, cluster.client, cluster.nodes[0], await cluster.restart(0)]) {
  subscribe(
    source,
    "a",
    (update) => {
      if (update.kind === "event") expectTypeOf(update.event).toEqualTypeOf<ChatEvent>();
      if (update.kind === "gap") expectTypeOf(update.result).toEqualTypeOf<string[]>();
    },
    { query: "posts", args: ["a"] },
  );
}
subscribe(
  client,
  "a",
  (update) => update.kind === "gap" && expectTypeOf(update.result).toBeNumber(),
  {
    query: "count",
  },
);
subscribe(
  client,
  "a",
  (update) => update.kind === "gap" && expectTypeOf(update.result).toBeUndefined(),
);
// @ts-expect-error: the query needs its arguments.
subscribe(client, "a", () => {}, { query: "posts" });
// @ts-expect-error: the query must exist.
subscribe(client, "a", () => {}, { query: "rooms" });

// @ts-expect-error: the type of the events is not a query.
await client.queries["~events"]();
expectTypeOf(node).toExtend<Replicated<typeof chat>>();
subscribe(node as Replicated<typeof chat>, "a", (update) => {
  if (update.kind === "event") expectTypeOf(update.event).toEqualTypeOf<ChatEvent>();
});

const ticks = defineState({ state: {}, events: {} as { ticks: number }, actions: {} });
subscribe(await replicate({ ...ticks, directory: "data" }), "a", (update) => {
  if (update.kind === "event") expectTypeOf(update.event).toEqualTypeOf<{ ticks: number }>();
});

// A definition without events has the types that its program's fakes implement.
const plain = defineState({
  state: {},
  actions: {
    tick() {
      expectTypeOf(this).toExtend<TimerContext>();
    },
  },
});
// @ts-expect-error: it has no topics.
subscribe(await connect<typeof plain>({ nodes: "127.0.0.1:7001" }), "a", () => {});

// Generic wrappers and fakes need no knowledge of topics.
export function connectTo<D extends { actions: object }>(fake?: ReplicatedClient<D>) {
  return fake ?? connect<D>({ nodes: "127.0.0.1:7001" });
}
export const fakeConnect: typeof connect = async () => ({}) as ReplicatedClient<any>;
