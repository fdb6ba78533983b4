import { expectTypeOf } from "vitest";
import {
  connect,
  defineState,
  type EventContext,
  replicate,
  type ReplicatedClient,
  replicateInMemory,
  type TimerContext,
} from "../src/index.ts";

type ChatEvent = { type: "posted"; text: string } | { type: "closed" };

const chat = defineState({
  state: { rooms: new Map<string, string[]>() },
  events: {} as ChatEvent,
  actions: {
    post(state, room: string, text: string) {
      expectTypeOf(this).toEqualTypeOf<EventContext<ChatEvent>>();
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
  source.subscribe(
    "a",
    (update) => {
      if (update.kind === "event") expectTypeOf(update.event).toEqualTypeOf<ChatEvent>();
      if (update.kind === "gap") expectTypeOf(update.result).toEqualTypeOf<string[]>();
    },
    { query: "posts", args: ["a"] },
  );
}
client.subscribe(
  "a",
  (update) => update.kind === "gap" && expectTypeOf(update.result).toBeNumber(),
  {
    query: "count",
  },
);
client.subscribe(
  "a",
  (update) => update.kind === "gap" && expectTypeOf(update.result).toBeUndefined(),
);
// @ts-expect-error: the query needs its arguments.
client.subscribe("a", () => {}, { query: "posts" });
// @ts-expect-error: the query must exist.
client.subscribe("a", () => {}, { query: "rooms" });

await replicate({
  directory: "data",
  state: {},
  events: {} as { ticks: number },
  actions: {
    tick() {
      expectTypeOf(this).toEqualTypeOf<EventContext<{ ticks: number }>>();
    },
  },
});

// A definition without events has the types that its program's fakes implement.
const plain = defineState({
  state: {},
  actions: {
    tick() {
      expectTypeOf(this).toEqualTypeOf<TimerContext>();
    },
  },
});
expectTypeOf(await connect<typeof plain>({ nodes: "" })).toEqualTypeOf<
  ReplicatedClient<typeof plain>
>();
expectTypeOf(await replicate({ ...plain, directory: "data" })).not.toHaveProperty("subscribe");
