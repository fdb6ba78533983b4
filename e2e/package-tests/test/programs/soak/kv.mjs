import { connectKv, startKvNode, withPrefix } from "@quorate/kv";
import { LmdbEngine } from "@quorate/kv/lmdb";
import { paxosConsensus } from "@quorate/paxos/log";
import { committed, namesOf, SMALL_LOG } from "./steps.mjs";

/** Fills a 64 MiB segment of the log in 64 cycles. */
const LARGE_VALUE = new Uint8Array(2 ** 20);

export const memoryOnRaft = () => store({}, {});
export const lmdbOnPaxos = () =>
  store({ consensus: paxosConsensus }, { engine: LmdbEngine.open("state") });

/** Clients, watches, leases and keys come and go. */
async function store(options, dependencies) {
  const common = { directory: "log", listen: "127.0.0.1:0", keepRevisions: 5, log: SMALL_LOG };
  const node = await startKvNode({ ...common, ...options }, dependencies);
  const connect = () => connectKv({ nodes: [node.address], timeoutMs: 60_000 });
  const resident = await connect();
  return {
    async cycle(id) {
      const visitor = await connect();
      const watch = resident.watch(withPrefix(`name-${id}-`));
      await watch.started;
      await visitor.watch(withPrefix(`unused-${id}`)).started;
      const lease = await resident.grantLease({ ttlSeconds: 60 });
      const put = (key) => committed(visitor.put(key, "soup", { lease: lease.id }));
      await put(`name-${id}-watched`);
      for await (const { events } of watch) if (events.length > 0) break;
      await Promise.all(namesOf(id, 20).map(put));
      await lease.revoke();
      // The lease is gone, so the value reaches the log but not the store.
      await visitor.put("large", LARGE_VALUE, { lease: lease.id });
      await visitor.stop();
    },
  };
}
