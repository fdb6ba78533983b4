import { fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { createLocks } from "@quorate/distributed-lock";
import { createQuorateStore } from "@quorate/distributed-lock/quorate";
import { createKvClient, KvStateMachine, serveKv } from "@quorate/kv";
import { LocalLog } from "@quorate/replication";
import { createTcpTransport } from "@quorate/transport/tcp";

const [name, port] = process.argv.slice(2);
if (name) await work(name, Number(port));
else await serve();

async function serve() {
  const transport = createTcpTransport({ nodeId: "store", clusterId: "demo", listen: { port: 0 } });
  await transport.start();
  const stopServing = serveKv(new LocalLog(new KvStateMachine()), transport);

  const workers = ["ada", "bob"].map((worker) =>
    fork(fileURLToPath(import.meta.url), [worker, String(transport.address.port)]),
  );
  await Promise.all(workers.map((worker) => once(worker, "exit")));
  stopServing();
  await transport.stop();
}

async function work(nodeId, port) {
  const peers = { store: { host: "127.0.0.1", port } };
  const transport = createTcpTransport({ nodeId, clusterId: "demo", peers });
  await transport.start();
  const client = createKvClient({ nodes: ["store"] }, { transport });
  const locks = createLocks(createQuorateStore(client), { ttlMs: 10_000 });

  for (let turn = 1; turn <= 2; turn++) {
    await locks.mutex("orders/7").run(async ({ token, signal }) => {
      console.log(`${nodeId} has the lock, token ${token}`);
      await new Promise((resolve) => setTimeout(resolve, 200)); // the work
      signal.throwIfAborted(); // before each step that needs the lock
      console.log(`${nodeId} is done`);
    });
  }
  await locks.stop();
  await client.stop();
  await transport.stop();
}
