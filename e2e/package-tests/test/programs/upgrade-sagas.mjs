// A process that runs a saga on command. sagas-upgrade.drill.test.ts bundles it with the sources of
// two releases.
import { once } from "node:events";
import { createRequire } from "node:module";
import { createTransactions, postgresDecisions } from "@quorate/transactions";

const { name, port, overdueMs, clientsFrom } = JSON.parse(process.argv[2]);
const { Pool } = createRequire(clientsFrom)("pg");
const decisions = postgresDecisions(new Pool({ host: "127.0.0.1", port, user: "postgres" }));
const tx = createTransactions({ name: "shop", decisions, participants: {}, overdueMs });
let abort;
let lastKey;
const order = tx.saga("order", (steps) =>
  steps.step("reserve", { run: async () => name }).step("charge", {
    async run({ key, signal }) {
      lastKey = key;
      if (!abort) return name;
      setImmediate(() => abort.abort());
      await once(signal, "abort");
      throw signal.reason;
    },
  }),
);
await tx.start();

const commands = {
  async runAndStop(id) {
    abort = new AbortController();
    await order.run(id, id, { signal: abort.signal }).catch(() => {});
    await tx.stop();
  },
  run: (id) => order.run(id, id).catch(({ code, message }) => ({ code, message })),
  lastKey: async () => lastKey,
};
process.on("message", ({ name: command, argument }) => {
  void commands[command](argument).then((result) => process.send({ result }));
});
process.on("disconnect", () => process.exit());
process.send({});
