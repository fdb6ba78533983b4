import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { Etcd3 } from "etcd3";
import { describe, expect, it, onTestFinished } from "vitest";
import { createEtcdStore } from "../src/etcd/index.ts";
import { caveatOf } from "../src/etcd/server-version.ts";
import { type CoordinationStore, createLocks } from "../src/index.ts";
import { ETCD } from "./servers/etcd.ts";
import { exitCase } from "./servers/exit-case.ts";
import { onServer } from "./servers/on-server.ts";
import { hasProgram } from "@quorate/servers";
import type { Workbench } from "./servers/workbench.ts";

const noEtcdctl = hasProgram("etcdctl")
  ? ""
  : ": skipped, no etcdctl (apt-get install etcd-client)";

describe("etcd version", () => {
  it.each(["3.3.27", "3.4.23", "3.4.30", "3.5.0", "3.5.12"])("%s has a caveat", (version) => {
    expect(caveatOf(version)).toContain(`etcd ${version}`);
  });

  it.each(["3.4.31", "3.5.13", "3.6.0-rc.1", "4.0.0"])("%s has no caveat", (version) => {
    expect(caveatOf(version)).toBeUndefined();
  });
});

onServer(ETCD, (bench) => {
  exitCase("etcd", () => bench.server.port);

  describe.skipIf(noEtcdctl !== "")(`with etcdctl lock${noEtcdctl}`, () => {
    it("waits while etcdctl holds the lock, and then acquires it", async () => {
      const locks = await bench.locks({ ttlMs: 5_000 });
      const mutex = locks.mutex("orders/7");
      const etcdctl = etcdctlLock(bench, "orders/7");
      try {
        const key = await acquiredKey(etcdctl);
        expect(key).toMatch(/^orders\/7\/[0-9a-f]+$/);
        await expect(mutex.tryAcquire()).resolves.toBeNull();
        const [holder] = await mutex.list();
        expect(holder).toMatchObject({ sessionId: key.split("/")[2], holds: true });
        const waiting = mutex.acquire();
        etcdctl.kill("SIGINT");
        expect((await waiting).token).toBeGreaterThan(holder!.token);
      } finally {
        etcdctl.kill("SIGKILL");
      }
    });

    it("blocks etcdctl, even with a read lock", async () => {
      const locks = await bench.locks({ ttlMs: 5_000 });
      const { read, write } = locks.readWriteLock("orders/8");
      const held = await read.acquire();
      const etcdctl = etcdctlLock(bench, "orders/8");
      try {
        while ((await write.list()).length < 2) await new Promise((next) => setImmediate(next));
        const acquired = acquiredKey(etcdctl);
        const soon = await Promise.race([acquired, held.check()]);
        expect(soon).toBeUndefined();
        await held.release();
        const key = await acquired;
        const [holder] = await write.list();
        expect(key).toBe(`orders/8/${holder!.sessionId}`);
      } finally {
        etcdctl.kill("SIGKILL");
      }
    });

    it("does not block etcdctl with a record", async () => {
      const { store } = await bench.connect();
      await writeRecord(store, "orders/9");
      for (const name of ["orders/9", "quorate-records"]) {
        const etcdctl = etcdctlLock(bench, name);
        onTestFinished(() => void etcdctl.kill("SIGKILL"));
        expect(await acquiredKey(etcdctl)).toContain(name);
      }
    });
  });

  it("a record is not a contender for a store with a shorter prefix", async () => {
    const client = openClient(bench);
    await using nested = createEtcdStore(client, { prefix: "nested/" });
    await writeRecord(nested, "job");
    await using outer = createEtcdStore(client);
    for (const name of ["nested", "nested/job", "nested/quorate-records"]) {
      expect(await outer.contenders(name, 1)).toEqual([]);
    }
  });

  it("with useNamespace, stores all keys in the namespace and hands locks over", async () => {
    const client = openClient(bench);
    const namespace = client.namespace("team/").namespace("app/");
    await using store = createEtcdStore(namespace, { useNamespace: true, prefix: "locks/" });
    await using locks = createLocks(store);
    const held = await locks.mutex("scoped").acquire();
    await using prefixed = createEtcdStore(client, { prefix: "team/app/locks/" });
    expect(await prefixed.contenders("scoped", 2)).toMatchObject([{ token: held.token }]);
    const handedOver = store.whenGone("scoped", held.ref);
    await held.release();
    await handedOver;
    await writeRecord(store, "scoped");
    expect(await prefixed.readRecord!("scoped")).toBe("done");
  });

  it("requires useNamespace for a namespace, and keeps the keys outside it with false", async () => {
    const client = openClient(bench);
    expect(() => createEtcdStore(client.namespace("app/"))).toThrow(/"app\/".*useNamespace/);
    await using store = createEtcdStore(client.namespace("app/"), { useNamespace: false });
    await using locks = createLocks(store);
    await locks.mutex("unscoped").run(async () => {
      expect(await client.getAll().prefix("unscoped/").count()).toBe(1);
    });
  });

  it("lists 1,000 contenders with metadata of the maximum size", async () => {
    const { store } = await bench.connect(bench.server.port, 60_000);
    const { id: sessionId } = await store.openSession(60_000);
    const metadata = "x".repeat(4_096);
    const blockers = { roles: "any", limit: 0 } as const;
    for (let at = 0; at < 1_000; at += 50) {
      const joins = Array.from({ length: 50 }, (_, next) => {
        const place = { queue: "many", sessionId, id: `${sessionId}.${at + next + 1}` };
        return store.join({ ...place, role: "exclusive", metadata, blockers });
      });
      await Promise.all(joins);
    }
    const listed = await store.contenders("many", 1_000);
    expect(listed.map((contender) => contender.metadata)).toEqual(Array(1_000).fill(metadata));
    await store.closeSession(sessionId);
  });

  it("returns the right predecessor to each of 700 concurrent joins", async () => {
    const { store } = await bench.connect(bench.server.port, 60_000);
    const { id: sessionId } = await store.openSession(60_000);
    const blockers = { roles: "any", limit: 1 } as const;
    const joins = Array.from({ length: 700 }, (_, at) => {
      const place = { queue: "rush", sessionId, id: `${sessionId}.${at + 1}` };
      return store.join({ ...place, role: "exclusive", metadata: "", blockers });
    });
    const standings = (await Promise.all(joins)).filter((standing) => standing !== "refused");
    standings.sort((a, b) => Number(a.token - b.token));
    const refs = standings.map(({ ref }) => ref);
    expect(standings.map(({ ahead }) => ahead)).toEqual([
      [],
      ...refs.slice(0, -1).map((ref) => [ref]),
    ]);
    await store.closeSession(sessionId);
  });

  it("reports the guarantees of the server's version once a session is open", async () => {
    const client = new Etcd3({ hosts: `http://127.0.0.1:${bench.server.port}` });
    const store = createEtcdStore(client);
    const locks = createLocks(store);
    const status = await client.maintenance.status();
    for (const version of ["3.5.12", "3.5.13", status.version]) {
      client.maintenance.status = () => Promise.resolve({ ...status, version });
      const fresh = createEtcdStore(client);
      await fresh.openSession(1_000);
      const caveat = caveatOf(version);
      expect(fresh.guarantees.quorum).toBe(caveat === undefined);
      expect(fresh.guarantees.caveat).toBe(caveat);
      await fresh.close();
    }
    await locks.mutex("m").run(() => {});
    expect(locks.guarantees.caveat).toBe(caveatOf(status.version));
    await locks.stop();
    await store.close();
    client.close();
  });

  it("rejects with etcd's message if the client has no permission", async () => {
    const hosts = `http://127.0.0.1:${bench.server.port}`;
    const open = new Etcd3({ hosts });
    await open.role("root").create();
    await open.user("root").create("secret");
    await open.user("root").addRole("root");
    await open.auth.authEnable();
    const admin = new Etcd3({ hosts, auth: { username: "root", password: "secret" } });
    try {
      const store = createEtcdStore(open);
      await expect(createLocks(store).mutex("m").acquire()).rejects.toMatchObject({
        code: "refused",
        cause: { message: expect.stringContaining("user name is empty") as string },
      });
      await store.close();
    } finally {
      await admin.auth.authDisable();
      admin.close();
      open.close();
    }
  });
});

function openClient(bench: Workbench): Etcd3 {
  const client = new Etcd3({ hosts: `http://127.0.0.1:${bench.server.port}` });
  onTestFinished(() => client.close());
  return client;
}

/** Writes the record "done" while holding the lock, and releases the lock. */
async function writeRecord(store: CoordinationStore, name: string): Promise<void> {
  await using locks = createLocks(store);
  await locks.mutex(name).run(async () => {
    const [holder] = await store.contenders(name, 1);
    expect(await store.writeRecord!(holder!, holder!.token, "done")).toBe("written");
  });
}

function etcdctlLock(bench: Workbench, name: string): ChildProcess {
  const endpoint = `http://127.0.0.1:${bench.server.port}`;
  return spawn("etcdctl", ["--endpoints", endpoint, "lock", name, "--ttl", "5"], {
    env: { ...process.env, ETCDCTL_API: "3" },
    stdio: ["ignore", "pipe", "inherit"],
  });
}

/** Resolves with the key that etcdctl prints when it has acquired the lock. */
async function acquiredKey(etcdctl: ChildProcess): Promise<string> {
  const [chunk] = (await once(etcdctl.stdout!, "data")) as [Buffer];
  return chunk.toString().trim();
}
