/** @module-tag long */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { Etcd3 } from "etcd3";
import { describe, expect, it } from "vitest";
import { createEtcdStore } from "../src/etcd/index.ts";
import { caveatOf } from "../src/etcd/server-version.ts";
import { createLocks } from "../src/index.ts";
import { ETCD } from "./servers/etcd.ts";
import { onServer } from "./servers/on-server.ts";
import { hasProgram } from "@quorate/servers";
import type { Workbench } from "./servers/workbench.ts";

const noEtcdctl = hasProgram("etcdctl")
  ? ""
  : ": left out, no etcdctl (apt-get install etcd-client)";

describe("the version of etcd", () => {
  it.each(["3.3.27", "3.4.23", "3.4.30", "3.5.0", "3.5.12"])("%s has a caveat", (version) => {
    expect(caveatOf(version)).toContain(`etcd ${version}`);
  });

  it.each(["3.4.31", "3.5.13", "3.6.0-rc.1", "4.0.0"])("%s has none", (version) => {
    expect(caveatOf(version)).toBeUndefined();
  });
});

onServer(ETCD, (bench) => {
  describe.skipIf(noEtcdctl !== "")(`beside etcdctl lock${noEtcdctl}`, () => {
    it("waits for a lock of the same name that etcdctl holds, and is next", async () => {
      const locks = await bench.locks({ ttlMs: 5_000 });
      const mutex = locks.mutex("orders/7");
      const etcdctl = etcdctlLock(bench, "orders/7");
      try {
        const key = await lineOf(etcdctl);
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

    it("is waited for by etcdctl, readers too", async () => {
      const locks = await bench.locks({ ttlMs: 5_000 });
      const { read, write } = locks.readWriteLock("orders/8");
      const held = await read.acquire();
      const etcdctl = etcdctlLock(bench, "orders/8");
      try {
        while ((await write.list()).length < 2) await new Promise((next) => setImmediate(next));
        const acquired = lineOf(etcdctl);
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
  });

  it("lists 1,000 contenders whose metadata is as long as it may be", async () => {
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

  it("700 who join at once each learn who is right ahead of them", async () => {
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

  it("its guarantees are those of the server's version, once a session was opened", async () => {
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

  it("who may not write ends the wait with etcd's words", async () => {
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

function etcdctlLock(bench: Workbench, name: string): ChildProcess {
  const endpoint = `http://127.0.0.1:${bench.server.port}`;
  return spawn("etcdctl", ["--endpoints", endpoint, "lock", name, "--ttl", "5"], {
    env: { ...process.env, ETCDCTL_API: "3" },
    stdio: ["ignore", "pipe", "inherit"],
  });
}

/** The key that it holds, which it prints once it does. */
async function lineOf(etcdctl: ChildProcess): Promise<string> {
  const [chunk] = (await once(etcdctl.stdout!, "data")) as [Buffer];
  return chunk.toString().trim();
}
