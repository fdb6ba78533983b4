// Decisions and sagas in a log and in a key-value store, each with a key-value participant.
import { kv, kvDecisions, logDecisions } from "@quorate/transactions";
import { writeSagas, writeTransactions } from "../interrupted-work.mjs";
import { clock, openKv } from "../writing.mjs";

async function write(decisions, directory) {
  const stock = await openKv(directory);
  for (const id of ["done", "decided", "aborted", "undecided"]) await stock.kv.put(`cart/${id}`, "full");
  await writeTransactions(decisions, { stock: kv(stock.kv, clock) }, async (t, id) => {
    await t.stock.put(`order/${id}`, "Käse");
    await t.stock.delete(`cart/${id}`);
  });
  await writeSagas(decisions);
  await stock.stop();
}

const log = logDecisions("stored/log/decisions", { clock });
await write(log, "stored/log/stock");
await log.close();

const store = await openKv("stored/kv/decisions");
await write(kvDecisions(store.kv, clock), "stored/kv/stock");
await store.stop();
process.exit();
