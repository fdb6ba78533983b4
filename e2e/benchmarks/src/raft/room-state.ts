import { defineState } from "@quorate/raft";

export const chat = defineState({
  state: { counts: new Map<string, number>() },
  events: {} as { readonly text: string },
  actions: {
    post(state, room: string, text: string): void {
      state.counts.set(room, (state.counts.get(room) ?? 0) + 1);
      this.emit(room, { text });
    },
  },
  queries: { count: (state, room: string): number => state.counts.get(room) ?? 0 },
});
