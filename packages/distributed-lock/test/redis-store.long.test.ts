import { once } from "node:events";
import { readFileSync } from "node:fs";
import { pick, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { Redis } from "ioredis";
import { createClient, createCluster, createSentinel } from "redis";
import { expect, it, onTestFinished, vi } from "vitest";
import {
  type CoordinationStore,
  createLocks,
  type ContenderKey,
  type ContenderStatus,
} from "../src/index.ts";
import {
  createRedisStore,
  type IoredisClient,
  type RedisClient,
  type RedisStoreOptions,
} from "../src/redis/index.ts";
import { onServer } from "./servers/on-server.ts";
import { IOREDIS, REDIS } from "./servers/redis.ts";
import type { Workbench } from "./servers/workbench.ts";

const BASE = "{quorate:locks}";
const host = "127.0.0.1";
/** Exceeds the test timeout. */
const HOUR_MS = 3_600_000;

onServer(REDIS, (bench) => {
  layoutCases(bench);
  decisionCases(bench);
  fullSemaphoreCases(bench);
  permissionCases(bench);
  aclCases(bench);
  evictionCases(bench);
  connectionCases(bench);
});

onServer(IOREDIS, permissionCases);

function layoutCases(bench: Workbench): void {
  it("tokens keep increasing after the server has lost all its data", async () => {
    const locks = await bench.locks({ ttlMs: 5_000 });
    const before = await locks.mutex("lost").acquire();
    await connect(bench).flushall();
    const others = await bench.locks({ ttlMs: 5_000 });
    const after = await others.mutex("lost").acquire();
    expect(after.token).toBeGreaterThan(before.token);
    await expect(before.check()).rejects.toMatchObject({ code: "lock-lost" });
  });

  it("once starts no tick with atMostOnce unless the store allows lost ticks", async () => {
    const runs: unknown[] = [];
    const runWith = async (options) => {
      await using locks = createLocks(openStore(connect(bench), options));
      await locks.once("charge", 1, (_, tick) => runs.push(tick), { atMostOnce: true });
    };
    const message = expect.stringContaining("allowLostTicks") as string;
    await expect(runWith({})).rejects.toMatchObject({ code: "refused", message });
    expect(runs).toEqual([]);
    await runWith({ allowLostTicks: true });
    await runWith({ allowLostTicks: true });
    expect(runs).toEqual([1]);
  });

  it("tokens keep increasing while the server's clock is behind the last one", async () => {
    const last = BigInt(Date.now() + HOUR_MS) * 1_000n;
    await connect(bench).set(`${BASE}:token`, String(last));
    const mutex = (await bench.locks({})).mutex("clock");
    expect(await mutex.run(({ token }) => token)).toBe(last + 1n);
    expect(await mutex.run(({ token }) => token)).toBe(last + 2n);
  });

  it("opening a session deletes the keys of expired sessions", async () => {
    const { store } = await bench.connect();
    const admin = connect(bench);
    await admin.flushall();
    const { sessionId } = await joinQueue(store, "abandoned");
    await admin.zadd(`${BASE}:deadlines`, 1, sessionId);
    const other = await store.openSession(5_000);
    await store.closeSession(other.id);
    while ((await admin.dbsize()) > 1); // Cleanup runs in the background.
    expect(await admin.keys("*")).toEqual([`${BASE}:token`]);
  });

  it("cleans up more sessions and places than one script returns, while others join", async () => {
    const { store } = await bench.connect(bench.server.port, 60_000);
    const admin = connect(bench);
    await admin.flushall();
    const expired = await Promise.all(Array.from({ length: 40 }, () => joinQueue(store, "crowd")));
    const { sessionId } = expired[0]!;
    const request = {
      queue: "crowd",
      sessionId,
      role: "exclusive",
      metadata: "",
      blockers: { roles: "any", limit: 1 },
    };
    await Promise.all(
      Array.from({ length: 1_100 }, (_, at) =>
        store.join({ ...request, id: `${sessionId}.${at}` }),
      ),
    );
    await admin.zadd(`${BASE}:deadlines`, ...expired.flatMap((each) => [1, each.sessionId]));
    const refs: string[] = [];
    while ((await admin.zcount(`${BASE}:deadlines`, 0, 1)) > 0) {
      const { ref, ahead } = await joinQueue(store, "crowd");
      expect(ahead).toEqual(refs.slice(-1));
      refs.push(ref);
    }
    expect(await admin.zrange(`${BASE}:order:crowd`, 0, -1)).toEqual(refs);
  });

  it("a release leaves only the session and the last token", async () => {
    const { store } = await bench.connect();
    const admin = connect(bench);
    await admin.flushall();
    const contender = await joinQueue(store, "é/released");
    await store.leave(contender, contender.token);
    const names = ["deadlines", `session:${contender.sessionId}`, "token"];
    expect((await admin.keys("*")).toSorted()).toEqual(names.map((name) => `${BASE}:${name}`));
  });

  it("a burst of joins and leaves has the same effect as single ones", async () => {
    const { store } = await bench.connect();
    const admin = connect(bench);
    await admin.flushall();
    const last = BigInt(Date.now() + HOUR_MS) * 1_000n;
    await admin.set(`${BASE}:token`, String(last));
    const expired = await joinQueue(store, "burst");
    await admin.zadd(`${BASE}:deadlines`, 1, expired.sessionId);
    const { id: sessionId } = await store.openSession(HOUR_MS);
    const placeOf = (at: number) =>
      ({ queue: "burst", sessionId, id: `${sessionId}.${at}`, role: "exclusive" }) as const;
    const join = (at: number) =>
      store.join({ ...placeOf(at), metadata: `m\n${at}`, blockers: { roles: "any", limit: 1 } });
    await store.leave(placeOf(-1), undefined);

    const numbers = Array.from({ length: 250 }, (_, at) => at);
    const [refused, repeated, ...joined] = await Promise.all([
      ...numbers.map(join),
      join(-1),
      join(249),
    ]).then((replies) => [...replies.splice(250), ...replies]);
    const queued = await store.contenders("burst", 1_000);
    expect(queued.map(({ metadata }) => metadata)).toEqual(numbers.map((at) => `m\n${at}`));
    expect(joined).toEqual(
      queued.map(({ token, ref }, at) => ({ token, ref, ahead: at ? [queued[at - 1].ref] : [] })),
    );
    expect([refused, repeated]).toEqual(["refused", joined[249]]);
    const next = await joinQueue(store, "burst");
    expect(next.token).toBeGreaterThan(queued[249].token);

    const gone = store.whenGone("burst", queued[9].ref);
    await untilSubscribed(admin, queued[9].ref);
    await Promise.all(queued.map((each, at) => store.leave(each, at === 7 ? 1n : each.token)));
    await gone;
    expect(await store.contenders("burst", 9)).toMatchObject([queued[7], { ref: next.ref }]);
    expect(await admin.hlen(`${BASE}:entries:burst`)).toBe(2);
    expect(await store.keepAlive(sessionId)).toMatchObject({ contenders: [{ id: queued[7].id }] });
    await store.closeSession(sessionId);
    expect(await Promise.all([300, 301, 302].map(join))).toEqual(Array(3).fill("refused"));
  });

  it("a burst keeps its place after the server has lost its scripts", async () => {
    const { store } = await bench.connect();
    const admin = connect(bench);
    const { id: sessionId } = await store.openSession(60_000);
    const blockers = { roles: "any", limit: 1 };
    const join = (queue, at, role) =>
      store.join({ queue, sessionId, id: `${sessionId}.${at}`, role, metadata: "", blockers });
    await admin.script("FLUSH");
    await join("first", 0, "exclusive");
    const roles = ["exclusive", "exclusive", "exclusive", "shared"];
    const joined = await Promise.all(roles.map((role, at) => join("cold", at + 1, role)));
    const tokens = joined.map(({ token }) => token);
    expect(tokens).toEqual(tokens.toSorted((a, b) => (a < b ? -1 : 1)));
  });

  it("a reader does not overtake the writers of a burst", async () => {
    const { read, write } = (await bench.locks({})).readWriteLock("in order");
    const tokens = await Promise.all(
      [write, write, write, read, write, write].map((lock) => lock.run(({ token }) => token)),
    );
    expect(tokens).toEqual(tokens.toSorted((a, b) => (a < b ? -1 : 1)));
  });

  it("a process of an earlier version blocks, sees and wakes a waiter", async () => {
    const admin = connect(bench);
    const ref = "1:x:earlier";
    await admin.set(`${BASE}:session:earlier`, HOUR_MS, "PX", HOUR_MS);
    await admin.zadd(`${BASE}:deadlines`, Date.now() + HOUR_MS, "earlier");
    await admin.sadd(`${BASE}:places:earlier`, "earlier\nmixed");
    await admin.zadd(`${BASE}:order:mixed`, 1, ref);
    await admin.hset(`${BASE}:entries:mixed`, "earlier", `${ref}\n`);

    const mutex = (await bench.locks({})).mutex("mixed");
    await expect(mutex.tryAcquire()).resolves.toBeNull();
    const waiting = mutex.acquire();
    await untilSubscribed(admin, ref);
    const [, waiter] = await mutex.list();
    await expect(admin.exists(`${BASE}:session:${waiter!.sessionId}`)).resolves.toBe(1);

    await admin.zrem(`${BASE}:order:mixed`, ref);
    await admin.hdel(`${BASE}:entries:mixed`, "earlier");
    await admin.publish(`${BASE}:gone:${ref}`, "");
    await expect(waiting).resolves.toMatchObject({ ref: waiter!.ref });
  });
}

function decisionCases(bench: Workbench): void {
  /** Counts the requests and commands of an acquire and release, after one that fills the caches. */
  async function costOf(acquire) {
    const admin = connect(bench);
    await (await acquire()).release();
    await admin.config("RESETSTAT");
    await (await acquire()).release();
    const stats = await admin.info("all");
    const patterns = [/cmdstat_evalsha:calls=(\d+)/, /total_commands_processed:(\d+)/];
    const [requests, commands] = patterns.map((pattern) => Number(pattern.exec(stats)[1]));
    return { requests, commands };
  }

  it.each(["acquire", "tryAcquire"])(
    "%s and release take one request each, whoever else holds",
    async (method) => {
      await connect(bench).flushall();
      const locks = await bench.locks({ ttlMs: HOUR_MS });
      const names = Array.from({ length: 1_000 }, (_, at) => `name ${at}`);
      for (const lock of [locks.mutex("m"), locks.mutexes(names)]) {
        expect(await costOf(() => lock[method]())).toMatchObject({ requests: 2 });
      }
      for (const lock of [locks.semaphore("s", 1_000), locks.readWriteLock("rw").read]) {
        const hold = async () => lock.acquire({ session: await locks.openSession() });
        await hold();
        const { commands } = await costOf(() => lock[method]());
        await Promise.all(Array.from({ length: 200 }, hold));
        expect(await costOf(() => lock[method]())).toEqual({ requests: 2, commands });
      }
    },
  );

  it.each([3, 12, 40])(
    "decides %i permits like a plain list, through expiry and joins that skip the index",
    async (totalPermits) => {
      const { store } = await bench.connect();
      const admin = connect(bench);
      const random = seededRandom(totalPermits);
      const queue = `model ${totalPermits}`;
      const sessions = [];
      let list = [];
      let front = [];
      for (let step = 0; step < 300; step++) {
        if (step % 3 === 0) {
          const refs = list.map(({ ref }) => ref);
          if (list.length > 0) {
            const { ahead } = await store.standing(list.at(-1), { roles: "any", limit: 3 });
            expect(ahead).toEqual(refs.slice(-4, -1).toReversed());
          }
          // The caller's guess may be right, outdated, or missing a contender that is still queued.
          const remaining = front.filter(({ ref }) => refs.includes(ref));
          const known = pick(random, [remaining, remaining.slice(1), front, front.toSpliced(1, 1)]);
          front = await store.contenders(queue, totalPermits, {}, known);
          expect(front.map(({ ref }) => ref)).toEqual(refs.slice(0, 2 * totalPermits));
          expect(front).toEqual(await store.contenders(queue, 2 * totalPermits));
        }
        while (sessions.length < 4)
          sessions.push(...(await Promise.all([1, 2, 3].map(() => store.openSession(HOUR_MS)))));
        const { id: sessionId } = pick(random, sessions);
        const place = { queue, sessionId, id: `${sessionId}.${step}`, role: "exclusive" };
        const permits = pick(random, [1, 1, 2, 3]);
        const metadata = permits === 1 ? "" : `quorate-permits=${permits};`;
        const request = { ...place, metadata, blockers: { roles: "any", limit: 1 } };
        const fits = list.reduce((sum, each) => sum + each.permits, permits) <= totalPermits;
        const roll = random.next();
        if (roll < 0.04) {
          const { id } = sessions.shift();
          await admin.zadd(`${BASE}:deadlines`, 1, id);
          list = list.filter((each) => each.sessionId !== id);
        } else if (roll < 0.08) await admin.del(`${BASE}:permits:${queue}`);
        else if (roll < 0.16) list.push({ ...place, permits, ...(await store.join(request)) });
        else if (list.length > 0 && roll < (fits ? 0.35 : 0.7)) {
          const [leaving] = list.splice(Math.floor(random.next() * list.length), 1);
          await store.leave(leaving, leaving.token);
        } else {
          const isTry = random.next() < 0.5;
          const result = isTry
            ? await store.joinIfFree({ places: [place], metadata, totalPermits })
            : [await store.join({ ...request, totalPermits })];
          const { alongside } = result[0];
          const expected = fits ? list.map(({ ref }) => ref).toReversed() : undefined;
          // A join may leave the decision to the locks.
          expect(isTry ? alongside : (alongside ?? expected)).toEqual(expected);
          if (result !== "busy") list.push({ ...place, permits, ...result[0] });
        }
      }
    },
  );

  it("a caller of several names keeps its place in the first queue while another name is busy", async () => {
    const locks = await bench.locks({});
    const held = await locks.mutex("turn b").acquire();
    const served = [];
    const waiting = ["turn b", "turn c"].map((name) =>
      locks.mutexes(["turn a", name]).run(() => served.push(name)),
    );
    await held.release();
    await Promise.all(waiting);
    expect(served).toEqual(["turn b", "turn c"]);
  });
}

function fullSemaphoreCases(bench: Workbench): void {
  /** Fills a semaphore with holders that have a session each, and adds four waiters. */
  async function fill(total: number, pollMs: number) {
    const admin = connect(bench);
    await admin.flushall();
    const store = openStore(connect(bench), { pollMs });
    const holders = await Promise.all(
      Array.from({ length: total }, () => joinQueue(store, "full")),
    );
    const locks = createLocks(store, { ttlMs: HOUR_MS });
    onTestFinished(() => locks.stop());
    const wait = async () => {
      const waiters = [1, 2, 3, 4].map(() => locks.semaphore("full", total).acquire());
      void Promise.allSettled(waiters);
      for (const { ref } of holders) await untilSubscribed(admin, ref);
      return waiters;
    };
    const stat = async (name: string) =>
      Number(new RegExp(`${name}[:=](\\d+)`).exec(await admin.info("all"))?.[1] ?? 0);
    return { admin, store, holders, wait, stat };
  }

  it.each([10, 1_000])(
    "a handover among %i holders takes few commands and bytes",
    async (total) => {
      const { admin, store, holders, wait } = await fill(total, HOUR_MS);
      const waiters = await wait();
      const refs = new Set((await store.contenders("full", total)).map(({ ref }) => ref));
      for (const at of [0, 7, 3]) {
        await admin.config("RESETSTAT");
        await store.leave(holders[at], holders[at].token);
        refs.delete(holders[at].ref);
        const { ref, alongside } = await waiters.shift();
        expect(alongside).toEqual([...refs].toReversed());
        refs.add(ref);
      }
      const stats = await admin.info("stats");
      expect(Number(/total_commands_processed:(\d+)/.exec(stats)[1])).toBeLessThan(150);
      expect(Number(/total_net_output_bytes:(\d+)/.exec(stats)[1])).toBeLessThan(3_000);
    },
  );

  /** A process on a virtual clock, beside 200 holders. */
  async function occasional() {
    const full = await fill(200, HOUR_MS);
    const clock = new VirtualClock();
    const client = connect(bench);
    const store = createRedisStore(client, { requestTimeoutMs: HOUR_MS }, { clock });
    const locks = createLocks(store, { ttlMs: HOUR_MS }, { clock });
    onTestFinished(() => locks.stop().then(() => store.stop()));
    const whenGone = vi.spyOn(store, "whenGone");
    /** Waits for the oldest holder's permit, and then has no waiter for 1.5 s. */
    const handOver = async (keepsPermit: boolean) => {
      whenGone.mockClear();
      const waiting = locks.semaphore("full", 200).acquire();
      await vi.waitUntil(() => whenGone.mock.calls.length > 0, 20_000);
      await untilSubscribed(full.admin, full.holders.at(-1).ref);
      const oldest = full.holders.shift();
      await full.store.leave(oldest, oldest.token);
      const held = await waiting;
      if (!keepsPermit) {
        await held.release();
        full.holders.push(await joinQueue(full.store, "full"));
      }
      await clock.advance(1_500);
    };
    const untilChannels = (count: number, pattern = "?*") =>
      expect
        .poll(() => full.admin.pubsub("CHANNELS", `${BASE}:gone:${pattern}`), { timeout: 20_000 })
        .toHaveLength(count);
    return { ...full, clock, client, locks, whenGone, handOver, untilChannels };
  }

  it.each([true, false])(
    "an occasional waiter subscribes to no holder twice (keeps its permit: %s)",
    async (keepsPermit) => {
      const { admin, handOver, stat } = await occasional();
      await handOver(keepsPermit);
      await admin.config("RESETSTAT");
      for (let round = 0; round < 3; round++) await handOver(keepsPermit);
      expect(await stat("cmdstat_subscribe:calls")).toBeLessThanOrEqual(3);
    },
  );

  it("an occasional waiter checks the holders of its own process together", async () => {
    const { admin, clock, locks, stat, untilChannels, whenGone } = await occasional();
    const semaphore = locks.semaphore("own", 200);
    const held = await Promise.all(Array.from({ length: 200 }, () => semaphore.acquire()));
    for (const oldest of held.slice(0, 2)) {
      await admin.config("RESETSTAT");
      whenGone.mockClear();
      const waiting = semaphore.acquire();
      await vi.waitUntil(() => whenGone.mock.calls.length > 0, 20_000);
      await clock.advance(250);
      await untilChannels(200);
      await oldest.release();
      await waiting;
      await clock.advance(1_500);
    }
    expect(await stat("total_commands_processed")).toBeLessThan(150);
  });

  it("an unused subscription ends with its holder, or after ten minutes", async () => {
    const { clock, holders, store, handOver, untilChannels } = await occasional();
    await handOver(false);
    await untilChannels(199);
    for (const holder of holders.splice(0, 50)) await store.leave(holder, holder.token);
    await untilChannels(149);
    await clock.advance(600_000);
    await untilChannels(0);
  });

  it("unused subscriptions do not keep their connection open after the client's", async () => {
    const { clock, client, locks, handOver, untilChannels } = await occasional();
    await handOver(false);
    await untilChannels(199);
    await locks.stop();
    await Promise.all([once(client, "end"), client.quit()]);
    await clock.advance(250);
    await untilChannels(0, "*");
  });

  it("a wait that finds its contender gone leaves no subscription", async () => {
    const { holders, store, untilChannels } = await occasional();
    await store.leave(holders[0], holders[0].token);
    await store.whenGone("full", holders[0].ref, { signal: new AbortController().signal });
    await untilChannels(0);
  });

  it("one poll covers all holders, and finds a removal that was not announced", async () => {
    const { admin, holders, wait, stat } = await fill(200, 20);
    const [first] = await wait();
    // Each shared poll renews the index once.
    for (let round = 0; round < 2; round++) {
      await admin.config("RESETSTAT");
      while ((await stat("cmdstat_pexpire:calls")) < 3);
    }
    expect(await stat("cmdstat_evalsha:calls")).toBeLessThan(200);
    await admin.zrem(`${BASE}:order:full`, holders[77].ref);
    expect((await first).alongside).not.toContain(holders[77].ref);
  });

  it("a waiter takes over at a dead holder's deadline, without waiting for a poll", async () => {
    const { admin, holders, store } = await fill(50, HOUR_MS);
    await admin.zadd(`${BASE}:deadlines`, Date.now() + 300, holders[20].sessionId);
    await using locks = createLocks(store, { ttlMs: HOUR_MS });
    const { alongside } = await locks.semaphore("full", 50).acquire();
    expect(new Set(alongside)).toEqual(new Set(holders.toSpliced(20, 1).map(({ ref }) => ref)));
  });
}

function permissionCases(bench: Workbench): void {
  it("a server that is briefly read-only delays the acquire", async () => {
    const admin = connect(bench);
    const locks = await bench.locks({ onRetry: () => void admin.replicaof("NO", "ONE") });
    await locks.mutex("m").run(() => {});
    await admin.replicaof(host, bench.server.port);
    await expect(locks.mutex("m").run(() => "held")).resolves.toBe("held");
  });

  it("a server that stays read-only fails the acquire with Redis's message", async () => {
    const admin = connect(bench);
    const locks = await bench.locks({ onRetry: () => {} });
    await admin.replicaof(host, bench.server.port);
    try {
      await expect(locks.mutex("m").acquire()).rejects.toMatchObject(refusal("READONLY"));
    } finally {
      await admin.replicaof("NO", "ONE");
    }
  });

  it("a user who may not run scripts fails the acquire with Redis's message", async () => {
    const admin = connect(bench);
    const locks = await bench.locks({});
    await admin.acl("SETUSER", "default", "-@scripting");
    try {
      await expect(locks.mutex("m").acquire()).rejects.toMatchObject(refusal("NOPERM"));
    } finally {
      await admin.acl("SETUSER", "default", "+@all");
    }
  });

  it("a user who may not publish is rejected and leaves nothing in the queue", async () => {
    const silent = openStore(await connectAs(bench, "silent", "-publish"));
    const denied = createLocks(silent).mutex("silent").acquire();
    await expect(denied).rejects.toMatchObject({ code: "refused" });
    const others = await bench.locks({});
    await expect(others.mutex("silent").tryAcquire()).resolves.not.toBeNull();
  });
}

function aclCases(bench: Workbench): void {
  const page = new URL("../../../docs/reference/distributed-lock-redis.md", import.meta.url);
  const documented = /^ACL SETUSER locks on >PASSWORD (.*)$/m.exec(readFileSync(page, "utf8"))![1]!;
  const categories = "+@scripting +@pubsub +@string +@hash +@set +@sortedset +pexpire +time +info";

  it.each([
    ["the documented ACL", documented],
    ["an ACL of command categories without DEL", `~${BASE}:* &${BASE}:* ${categories}`],
  ])("%s is enough for every operation", async (_, rules) => {
    const admin = connect(bench);
    await admin.call("ACL", "SETUSER", "locks", "reset", "on", ">secret", ...rules.split(" "));
    await admin.acl("LOG", "RESET");
    const store = openStore(connect(bench, { username: "locks", password: "secret" }));
    const locks = createLocks(store);
    const { read, write } = locks.readWriteLock("acl");
    const held = await write.acquire();
    const reading = read.acquire();
    await untilSubscribed(admin, held.ref);
    await store.keepAlive((await write.list())[0]!.sessionId);
    await held.release();
    await reading;
    await locks.once("acl-job", 1, () => {});
    const semaphore = locks.semaphore("acl-burst", 9);
    const burst = await Promise.all([1, 2, 3, 4].map(() => semaphore.acquire()));
    const waiting = semaphore.run(() => {}, { permits: 9 });
    const gone = burst.map(({ ref }) => store.whenGone("acl-burst", ref));
    await untilSubscribed(admin, burst[3].ref);
    await Promise.all([waiting, ...gone, ...burst.map((each) => each.release())]);
    for (const permits of [2, 3, 9]) await semaphore.tryAcquire({ permits });
    await locks.mutexes(["acl-a", "acl-b"]).run(() => {});
    await locks.stop();
    expect(await store.contenders("acl", 1)).toEqual([]);
    const denied = (await admin.acl("LOG")) as unknown[];
    expect(denied.filter((entry) => JSON.stringify(entry).includes('"lua"'))).toEqual([]);
  });
}

function evictionCases(bench: Workbench): void {
  async function setPolicy(policy: string, maxmemory = "100mb"): Promise<void> {
    const admin = connect(bench);
    await admin.config("SET", "maxmemory", maxmemory, "maxmemory-policy", policy);
    onTestFinished(async () => void (await admin.config("SET", "maxmemory", "0")));
  }

  it.each([
    ["noeviction", "100mb"],
    ["volatile-lru", "100mb"],
    ["allkeys-lru", "0"],
  ])("accepts %s with a memory limit of %s", async (policy, maxmemory) => {
    await setPolicy(policy, maxmemory);
    const store = openStore(connect(bench));
    await store.openSession(5_000);
    expect(store.guarantees.caveat).toBeUndefined();
  });

  it("evicting every key with a TTL admits no second holder before the deadline", async () => {
    const admin = connect(bench);
    const store = openStore(connect(bench), { prefix: "volatile" });
    const { id } = await store.openSession(HOUR_MS);
    await using locks = createLocks(openStore(connect(bench), { prefix: "volatile" }));
    const blockers = { roles: "any", limit: 1 } as const;
    for (const [at, queue] of ["m", "rw", "s", "s"].entries()) {
      await store.join({
        queue,
        sessionId: id,
        id: `${id}.${at + 1}`,
        role: "exclusive",
        metadata: "",
        blockers,
      });
    }
    const contenders = [locks.mutex("m"), locks.readWriteLock("rw").read, locks.semaphore("s", 2)];
    const tryAll = () => Promise.all(contenders.map((lock) => lock.tryAcquire()));
    expect(await tryAll()).toEqual([null, null, null]);
    for (const key of await admin.keys("{volatile}*")) {
      if ((await admin.pttl(key)) > 0) await admin.del(key);
    }
    // The holder may never receive this reply, and then relies on its deadline.
    expect(await store.keepAlive(id)).toBe("expired");
    expect(await tryAll()).toEqual([null, null, null]);
  });

  it('eviction: "allow" opens sessions, and reports the risk as a caveat', async () => {
    await setPolicy("allkeys-lru");
    const store = openStore(connect(bench), { eviction: "allow" });
    await store.openSession(5_000);
    expect(store.guarantees.caveat).toContain("allkeys-lru");
  });

  it("grants no lock and writes nothing until the policy is safe", async () => {
    await setPolicy("allkeys-lru");
    const store = openStore(connect(bench), { prefix: "strict" });
    const locks = createLocks(store);
    await expect(locks.mutex("m").acquire()).rejects.toThrow("maxmemory-policy is allkeys-lru");
    expect(await connect(bench).keys("{strict}*")).toEqual([]);
    await setPolicy("noeviction");
    await expect(locks.mutex("m").run(() => "ran")).resolves.toBe("ran");
    await locks.stop();
  });

  it("a holder loses its lock once the policy becomes unsafe", async () => {
    await setPolicy("noeviction");
    await using locks = createLocks(openStore(connect(bench), { prefix: "changed" }));
    const session = await locks.openSession({ ttlMs: 9_000 });
    const { signal } = await locks.mutex("m").acquire({ session });
    await setPolicy("allkeys-lru");
    await expect.poll(() => signal.reason?.message).toContain("policy is allkeys-lru");
  });

  it("a policy that cannot be read is a caveat", async () => {
    const store = openStore(await connectAs(bench, "no-info", "-info"));
    expect(await store.keepAlive((await store.openSession(HOUR_MS)).id)).not.toBe("expired");
    expect(store.guarantees.caveat).toContain("could not be read");
  });

  it("a server that stays full fails a waiting call", async () => {
    await setPolicy("noeviction", "1");
    await using locks = createLocks(openStore(connect(bench)), { onRetry: () => {} });
    const message = expect.stringContaining("OOM");
    await expect(locks.mutex("m").acquire()).rejects.toMatchObject({ code: "refused", message });
  });
}

function connectionCases(bench: Workbench): void {
  it("a client that is closed or was never connected fails the acquire", async () => {
    const socket = { host, port: bench.server.port };
    const disconnected = new Redis({ ...socket, lazyConnect: true });
    disconnected.disconnect();
    for (const client of [
      createClient({ socket }),
      createCluster({ rootNodes: [{ socket }] }),
      createSentinel({ name: "unused", sentinelRootNodes: [socket] }),
      disconnected,
    ]) {
      const acquiring = createLocks(openStore(client)).mutex("m").acquire();
      await expect(acquiring).rejects.toMatchObject({ code: "refused" });
      await expect(acquiring).rejects.toThrow("The client is closed");
    }
  });

  it("a wrong password fails the acquire with Redis's message", async () => {
    const client = connect(bench, { username: "nobody", password: "wrong" });
    const acquiring = createLocks(openStore(client)).mutex("m").acquire();
    await expect(acquiring).rejects.toMatchObject(refusal("WRONGPASS"));
  });

  const openers = {
    ioredis: async (reconnects: boolean) =>
      connect(bench, reconnects ? {} : { retryStrategy: null }),
    "node-redis": async (reconnects: boolean) => {
      const { port } = bench.server;
      const socket = { host, port, ...(!reconnects && { reconnectStrategy: false as const }) };
      const client = await createClient({ socket }).connect();
      onTestFinished(() => client.destroy());
      return client;
    },
  };

  for (const [library, open] of Object.entries(openers)) {
    it(`${library}: a waiter is woken when its subscriber reconnects`, async () => {
      const admin = connect(bench);
      const store = openStore(await open(true), { pollMs: HOUR_MS });
      const { queue, ref } = await joinQueue(store, `missed-${library}`);
      const gone = store.whenGone(queue, ref);
      await untilSubscribed(admin, ref);
      // Two round trips let the waiter finish its first check, which must still find the contender.
      for (let trip = 0; trip < 2; trip++) await store.contenders(queue, 1);
      await admin.zrem(`${BASE}:order:${queue}`, ref);
      await admin.client("KILL", "TYPE", "PUBSUB");
      await expect(gone).resolves.toBeUndefined();
    });

    it(`${library}: a subscriber that does not reconnect is replaced`, async () => {
      const admin = connect(bench);
      const store = openStore(await open(false), { pollMs: 100 });
      const locks = createLocks(store);
      onTestFinished(() => locks.stop());
      const mutex = locks.mutex(`replaced-${library}`);
      for (let round = 0; round < 2; round++) {
        const holder = await joinQueue(store, `replaced-${library}`);
        const waiting = mutex.run(() => "ran");
        await untilSubscribed(admin, holder.ref);
        await admin.client("KILL", "TYPE", "PUBSUB");
        await store.leave(holder, holder.token);
        await expect(waiting).resolves.toBe("ran");
      }
    });

    it(`${library}: close does not wait for a subscriber that cannot connect`, async () => {
      const admin = connect(bench);
      await admin.ping();
      const store = openStore(await open(true));
      await store.contenders("never", 1);
      await admin.config("SET", "maxclients", "1");
      try {
        await admin.config("RESETSTAT");
        const waiting = store.whenJoined("never").catch((error: unknown) => error);
        while ((await admin.info("stats")).includes("rejected_connections:0"));
        await store.close();
        await expect(waiting).resolves.toMatchObject({ name: "StoreError" });
      } finally {
        await admin.config("SET", "maxclients", "1000");
      }
    });
  }

  it("a join that ioredis resends after a lost reply keeps one place and one token", async () => {
    const admin = connect(bench);
    const client = connect(bench);
    const store = openStore(client, { requestTimeoutMs: HOUR_MS });
    const { sessionId } = await joinQueue(store, "loads-the-script");
    client.stream.pause();
    const joining = joinQueue(store, "resent", sessionId);
    while ((await admin.zcard(`${BASE}:order:resent`)) === 0);
    const [ref] = await admin.zrange(`${BASE}:order:resent`, "0", "-1");
    client.stream.destroy();
    await expect(joining).resolves.toMatchObject({ ref, ahead: [] });
    expect(await store.contenders("resent", 10)).toHaveLength(1);
  });
}

/** Opens an ioredis client that is closed after the test. */
function connect(bench: Workbench, options: object = {}): Redis {
  const client = new Redis({ host, port: bench.server.port, ...options });
  onTestFinished(() => client.disconnect());
  return client;
}

/** Connects as a new user who has every permission except `denied`. */
async function connectAs(bench: Workbench, username: string, denied: string): Promise<Redis> {
  await connect(bench).acl("SETUSER", username, "on", "nopass", "~*", "&*", "+@all", denied);
  return connect(bench, { username, password: "any", enableReadyCheck: false });
}

function openStore(
  client: RedisClient | IoredisClient,
  options: RedisStoreOptions = {},
): ReturnType<typeof createRedisStore> {
  const store = createRedisStore(client, options);
  onTestFinished(() => store.stop());
  return store;
}

async function joinQueue(
  store: CoordinationStore,
  queue: string,
  sessionId?: string,
): Promise<ContenderKey & ContenderStatus> {
  const id = sessionId ?? (await store.openSession(HOUR_MS)).id;
  const place = { queue, sessionId: id, id, role: "exclusive" } as const;
  const joined = await store.join({ ...place, metadata: "", blockers: { roles: "any", limit: 1 } });
  if (joined === "refused") throw new Error(`the join of ${queue} was refused`);
  return { ...place, ...joined };
}

async function untilSubscribed(admin: Redis, ref: string): Promise<void> {
  while ((await admin.pubsub("CHANNELS", `${BASE}:gone:${ref}`)).length === 0);
}

function refusal(redisCode: string): object {
  return { code: "refused", cause: { message: expect.stringContaining(redisCode) as string } };
}
