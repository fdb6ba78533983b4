import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { createLocks } from "../src/index.ts";
import type { ServerKind } from "../test/servers/server.ts";

const file = fileURLToPath(import.meta.url);

/** Keyed by `ServerKind.name`. Loaded on demand, because each client library is slow to load. */
const KINDS: Readonly<Record<string, () => Promise<ServerKind>>> = {
  "node of @quorate/kv": async () => (await import("../test/servers/quorate.ts")).QUORATE,
  Redis: async () => (await import("../test/servers/redis.ts")).REDIS,
  etcd: async () => (await import("../test/servers/etcd.ts")).ETCD,
  PostgreSQL: async () => (await import("../test/servers/postgres.ts")).POSTGRES,
  ZooKeeper: async () => (await import("../test/servers/zookeeper.ts")).ZOOKEEPER,
};

/** A process that holds a lock until it is killed. */
export class HolderProcess {
  readonly #child: ChildProcess;

  private constructor(child: ChildProcess) {
    this.#child = child;
  }

  /** Resolves once the process holds the lock. */
  static async start(
    kind: string,
    port: number,
    lock: string,
    ttlMs: number,
  ): Promise<HolderProcess> {
    const execArgv = ["--conditions=@quorate/source"];
    const child = fork(file, [kind, String(port), lock, String(ttlMs)], { execArgv });
    await once(child, "message");
    return new HolderProcess(child);
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }
}

if (process.argv[1] === file) {
  const [kindName, port, lock, ttlMs] = process.argv.slice(2);
  const kind = await KINDS[kindName!]!();
  const { store } = await kind.open(Number(port));
  await createLocks(store, { ttlMs: Number(ttlMs) })
    .mutex(lock!)
    .acquire();
  process.send!("holds");
}
