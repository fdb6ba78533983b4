export const definition = {
  state: { rung: [] },
  actions: {
    set(_state, name, atMs) {
      this.schedule(name, atMs, "ring", { name, values: new Set([1n]) });
    },
    unset(_state, name) {
      return this.cancel(name);
    },
    ring: (state, argument) => state.rung.push(argument),
  },
};
