export const PEERS = ["a:1", "b:1", "c:1"];

export const first = {
  state: { orders: [], byId: new Map(), tags: new Set(), photo: new Uint8Array(4), menu: "" },
  actions: {
    place(state, id, cents) {
      if (cents < 0) throw new RangeError("refused");
      const order = { id, cents, code: this.randomUUID(), paidAt: new Date(0) };
      state.byId.set(id, order);
      state.orders.push(order);
      state.orders.sort((a, b) => a.cents - b.cents);
      state.tags.add(`tag ${id}`);
      this.schedule(id, Date.UTC(2200, 0), "remove", id);
      this.schedule("broken", 0, "place", "never", -1);
    },
    pay(state, id) {
      state.byId.get(id).paidAt.setTime(this.now);
      state.photo[1]++;
      state.menu += "bread";
      this.cancel(id);
    },
    remove(state, id) {
      state.orders = state.orders.filter((order) => order.id !== id);
      state.byId.delete(id);
      state.tags.delete(`tag ${id}`);
    },
    print(state, length) {
      state.menu = "soup ".repeat(length / 5);
    },
  },
};

export const second = {
  version: 2,
  state: { shop: first.state },
  actions: {
    place(state, ...args) {
      first.actions.place.call(this, state.shop, ...args);
    },
    remove: (state, id) => first.actions.remove(state.shop, id),
  },
  migrate: (shop) => ({ shop }),
};
