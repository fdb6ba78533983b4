// Fills a single node with rooms, or starts it again and runs one operation on that state.
import { replicate } from "@quorate/raft";

const [operation, directory] = process.argv.slice(2);
const ROOMS = 40_000;
const actions = {
  add(state, from) {
    for (let id = from; id < from + 1_000; id++) {
      const posts = [0, 1, 2].map((at) => ({ at, text: `${id}/${at}`.padEnd(150, ".") }));
      state.rooms.set(id, { name: `room ${id}`, posts });
    }
  },
};
const migration = { version: 2, migrate: (old) => ({ ...old, archived: 0 }) };
const node = await replicate({
  directory: `${directory}/${operation === "restore" ? "new" : "data"}`,
  state: { rooms: new Map() },
  actions,
  timeoutMs: 100_000,
  ...(operation === "migrate" && migration),
});
await node.ready();
if (operation === "fill") {
  for (let from = 0; from < ROOMS; from += 1_000) await node.actions.add(from);
  await node.backup(`${directory}/backup`);
} else if (operation === "repair") await node.repair();
else if (operation === "restore") await node.restore(`${directory}/backup`);
const isComplete = await node.read(({ rooms }) => rooms.size === ROOMS);
globalThis.gc();
console.log(isComplete ? process.memoryUsage().heapUsed : "incomplete");
await node.stop();
