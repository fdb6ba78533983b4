// The service of the guide, with the calls that the documents of release 0.1.0 teach.
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { createLocks } from "@quorate/distributed-lock";
import { createPostgresStore } from "@quorate/distributed-lock/postgres";
import { createLoadBalancer } from "@quorate/load-balancer";
import { createProxyHandler } from "@quorate/load-balancer/http";
import { connectMessageQueue } from "@quorate/message-queue";
import { createTransactions, postgresDecisions } from "@quorate/transactions";
import pg from "pg";

const { DATABASE_URL, QUEUE = "127.0.0.1:7000", BACKEND = "http://127.0.0.1:3000" } = process.env;

async function post(path, key, signal) {
  const headers = { "idempotency-key": key };
  const response = await fetch(`${BACKEND}/${path}`, { method: "POST", headers, signal });
  const text = await response.text();
  if (!response.ok) throw new Error(`${path} failed: ${text}`);
}

const pool = new pg.Pool({ connectionString: DATABASE_URL });
const queue = connectMessageQueue({ nodes: QUEUE.split(",") });
const lockStore = createPostgresStore(pool);

const locks = createLocks(lockStore);
const balancer = createLoadBalancer({ endpoints: [BACKEND] });
const decisions = postgresDecisions(pool);
const tx = createTransactions({ name: "shop", decisions, participants: {} });
const fulfil = tx.saga("order", (steps) =>
  steps
    .step("reserve", {
      run: ({ key, signal }) => post("reserve", key, signal),
      compensate: ({ key, signal }) => post("cancel", key, signal),
    })
    .pivot("charge", { run: ({ key, signal }) => post("charge", key, signal) }),
);
await tx.start();

const proxy = createProxyHandler(balancer);
const server = createServer();
proxy.attach(server);
server.listen({ host: "127.0.0.1", port: Number(process.env["PORT"] ?? 8080), reusePort: true });
await once(server, "listening");

const orders = queue.topic("orders");
const worker = orders.work(
  { group: "fulfil", concurrency: 10, graceMs: 10_000, stopTimeoutMs: 12_000 },
  async ({ value: id, signal }) => {
    await fulfil.run(id, id, { signal });
  },
);

const leading = locks.election("sweeper").run(async ({ signal, token }) => {
  for (let round = 1; !signal.aborted; round++) {
    await post("sweep", `${token}/${round}`, AbortSignal.timeout(5_000)).catch(console.error);
    await sleep(1_000, undefined, { signal });
  }
});
leading.catch(() => {});
console.log("ready");

await once(process, "SIGTERM");
server.close();
await Promise.all([proxy.close(), worker.stop()]);
await Promise.all([tx.stop(), locks.stop(), balancer.stop()]);
await Promise.all([lockStore.stop(), queue.stop()]);
await pool.end();
