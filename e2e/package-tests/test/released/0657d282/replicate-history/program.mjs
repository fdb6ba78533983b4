// The options that the writer and the test use. The window is long enough for any later test.
import { join } from "node:path";

export const options = (root, name) => ({
  directory: join(root, name),
  backups: { to: join(root, "backups") },
  history: { keepMs: 2 ** 43 },
  version: 2,
  state: { stock: {} },
  events: {},
  actions: {
    add({ stock }, item, count) {
      stock[item] = (stock[item] ?? 0) + count;
      this.emit("added", item);
    },
    addLater(_state, item, count) {
      this.schedule(item, this.now, "add", item, count);
    },
  },
  migrate: ({ stock }) => ({ stock: { ...stock, milk: 0 } }),
});
