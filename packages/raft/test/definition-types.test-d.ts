import { expectTypeOf } from "vitest";
import {
  type Actions,
  connect,
  type ConnectOptions,
  defineState,
  type EventContext,
  type ListenerOptions,
  replicate,
  type Replicated,
  replicateInMemory,
  type StateChange,
  subscribe,
  type TimerContext,
  type TopicSubscribeOptions,
} from "../src/index.ts";

function remind(context: TimerContext, action: string): void {
  context.schedule("reminder", context.now, action, 1, "two");
}

// `schedule` takes only an action of the definition, with its arguments.
const seats = defineState({
  state: { held: new Set<string>() },
  actions: {
    hold(state, seat: string, action: string) {
      state.held.add(seat);
      this.schedule(seat, this.now + 100, "expire", seat);
      this.schedule(seat, this.now + 100, "expire", seat, "late");
      this.schedule(seat, this.now + 100, action, "a computed name is not checked");
      // @ts-expect-error: the action must exist.
      this.schedule(seat, this.now + 100, "expir", seat);
      // @ts-expect-error: the arguments must fit.
      this.schedule(seat, this.now + 100, "expire", 3);
      // @ts-expect-error: the arguments must be complete.
      this.schedule(seat, this.now + 100, "expire");
      // @ts-expect-error: the definition has no events.
      this.emit(seat, "held");
      remind(this, "expire");
      return { id: this.randomUUID(), atMs: this.now };
    },
    expire: (state, seat: string, _reason?: string) => state.held.delete(seat),
  },
  queries: { count: (state) => state.held.size },
});

const chat = defineState({
  state: {},
  events: {} as string,
  actions: {
    ring(_state, times: number) {
      this.emit("bell", "ring");
      this.schedule("again", this.now, "ring", times - 1);
      // @ts-expect-error: the arguments must fit.
      this.schedule("again", this.now, "ring", "once");
      expectTypeOf(this).toExtend<EventContext<string>>();
      return this.now;
    },
  },
});

const inline = await replicate({
  directory: "data",
  state: {},
  actions: {
    tick() {
      this.schedule("next", this.now, "tick");
      // @ts-expect-error: the action must exist.
      this.schedule("next", this.now, "tock");
      return this.now;
    },
  },
});
expectTypeOf(inline.actions.tick()).toEqualTypeOf<Promise<number>>();

const nested = await replicateInMemory(
  defineState({
    state: { count: 0 },
    actions: {
      tick(state) {
        // @ts-expect-error: the action must exist.
        this.schedule("next", this.now, "tock");
        return this.now + state.count;
      },
    },
  }),
);
expectTypeOf(nested.client.actions.tick()).toEqualTypeOf<Promise<number>>();

// Actions that are declared elsewhere may schedule those of other modules.
const elsewhere = {
  start(state) {
    this.schedule("next", this.now, "expire", state.count);
    return this.now;
  },
} satisfies Actions<{ count: number }>;
const combined = await replicate({ directory: "data", state: { count: 0 }, actions: elsewhere });
expectTypeOf(combined.actions.start()).toEqualTypeOf<Promise<number>>();

// `Replicated` takes the type of a definition, as `ReplicatedClient` does.
const node: Replicated<typeof seats> = await replicate({ ...seats, directory: "data" });
expectTypeOf(node.actions.hold("a", "b")).toEqualTypeOf<Promise<{ id: string; atMs: number }>>();
expectTypeOf(node.queries.count()).toEqualTypeOf<Promise<number>>();
expectTypeOf(node.readLocal((state) => state.held)).toEqualTypeOf<Set<string>>();

// A test cluster has the types of the definition to which it was upgraded.
const upgraded = await (await replicateInMemory(chat)).upgrade(seats);
expectTypeOf(upgraded.client.queries.count()).toEqualTypeOf<Promise<number>>();
expectTypeOf((await upgraded.restart(0, chat)).actions.ring(1)).toEqualTypeOf<Promise<number>>();

// Generic code passes its own state and actions.
export function start<State extends object, A extends Actions<State>>(
  state: State,
  actions: A,
): Promise<Replicated<State, A>> {
  return replicate({ directory: "data", state, actions });
}
export function select<State, A, R>(from: Replicated<State, A>, query: (state: State) => R): R {
  return from.readLocal(query);
}
expectTypeOf(select(combined, (state) => state.count)).toBeNumber();

// The types of the options are exported beside the functions that take them.
const where: ConnectOptions = { nodes: "127.0.0.1:7001" };
const client = await connect<typeof chat>(where);
const onlyRings: ListenerOptions<"ring"> = { actions: ["ring"] };
client.onChange((change: StateChange) => change.index, onlyRings);
subscribe(client, "bell", () => {}, {} satisfies TopicSubscribeOptions);
