import { describe, expect, it, type TestContext } from "vitest";
import { noticeQueueOf } from "../core/tries.ts";
import { createLocks } from "../create-locks.ts";
import type { Locks } from "../locks.ts";
import type { Lock } from "../recipes/lock.ts";
import type { Mutexes } from "../recipes/mutexes.ts";
import type { Admission, AdmissionRequest, ContenderKey } from "../store/coordination-store.ts";
import {
  type Fixture,
  idsOf,
  type Member,
  type StoreFactory,
  withStore,
} from "./store-under-test.ts";

type Try = (locks: Locks, a: string, b: string) => ReturnType<(Lock | Mutexes)["tryAcquire"]>;

/** While `held` is held, `failing` must fail, and must not make `free` fail. */
const CONTESTS: Readonly<Record<string, Record<"held" | "failing" | "free", Try>>> = {
  "writers do not block a reader": {
    held: (locks, a) => locks.readWriteLock(a).read.tryAcquire(),
    failing: (locks, a) => locks.readWriteLock(a).write.tryAcquire(),
    free: (locks, a) => locks.readWriteLock(a).read.tryAcquire(),
  },
  "requests for many permits do not block a smaller one": {
    held: (locks, a) => locks.semaphore(a, 5).tryAcquire({ permits: 3 }),
    failing: (locks, a) => locks.semaphore(a, 5).tryAcquire({ permits: 3 }),
    free: (locks, a) => locks.semaphore(a, 5).tryAcquire({ permits: 2 }),
  },
  "requests for several names do not block a free mutex": {
    held: (locks, _, b) => locks.mutex(b).tryAcquire(),
    failing: (locks, a, b) => locks.mutexes([a, b]).tryAcquire(),
    free: (locks, a) => locks.mutex(a).tryAcquire(),
  },
};

export function tryCases(factory: StoreFactory): void {
  describe("tries", () => {
    for (const [title, { held, failing, free }] of Object.entries(CONTESTS)) {
      it(
        `failing ${title}, and leave nothing behind`,
        withStore(factory, async (fixture) => {
          const { store } = await fixture.member();
          const a = fixture.queue("a");
          const b = fixture.queue("b");
          await using locks = createLocks(store, { ttlMs: 30_000, requestTimeoutMs: 30_000 });
          const holder = await held(locks, a, b);
          const results = await Promise.all(
            [failing, failing, free, failing].map((each) => each(locks, a, b)),
          );
          expect(results.map((result) => result !== null)).toEqual([false, false, true, false]);
          await Promise.all([holder!.release(), results[2]!.release()]);
          for (const queue of [a, b, noticeQueueOf(a), noticeQueueOf(b)]) {
            expect(await store.contenders(queue, 1)).toEqual([]);
          }
        }),
      );
    }
    for (const method of ["joinIfFree", "joinAll"] as const) joinCases(factory, method);

    it(
      "leaveAll has the effect of each leave",
      withMethod(factory, "leaveAll", async (member, [a, b, c]) => {
        const first = await member.join(a);
        const second = await member.join(b);
        await member.store.leaveAll!([
          { place: a, token: first.token },
          { place: b, token: second.token + 1n },
          { place: c, token: undefined },
        ]);
        expect(await member.tryJoin(c)).toBe("refused");
        expect(await queued(member, [a, b, c])).toEqual([b.id]);
      }),
    );
  });
}

function joinCases(factory: StoreFactory, method: "joinIfFree" | "joinAll"): void {
  it(
    `${method} admits free places once, however often it is sent`,
    withMethod(factory, method, async ({ store }, places) => {
      const result = await store[method]!(requestFor(places));
      expect(await store[method]!(requestFor(places))).toEqual(result);
      const queues = await Promise.all(places.map(({ queue }) => store.contenders(queue, 2)));
      const stored = queues
        .flat()
        .map(({ token, ref }): Admission => ({ token, ref, alongside: [] }));
      expect(stored).toEqual(result === "undecided" ? [] : result);
    }),
  );

  it(
    `${method} joins ${method === "joinAll" ? "only the first" : "no"} place if one is taken`,
    withMethod(factory, method, async (member, places) => {
      const holder = member.place(places[2].queue);
      await member.join(holder);
      expect(await member.store[method]!(requestFor(places))).toMatch(/^(busy|undecided)$/);
      const first = method === "joinAll" ? [places[0].id] : [];
      expect(await queued(member, places)).toEqual([...first, holder.id]);
    }),
  );

  it(
    `${method} joins no place if one was left permanently, or the session has ended`,
    withMethod(factory, method, async (member, [a, b, c]) => {
      const { store } = member;
      await store.leave(b, undefined);
      expect(await store[method]!(requestFor([a, b]))).toMatch(/^(refused|undecided)$/);
      expect(await queued(member, [a, b])).toEqual([]);
      await store.closeSession(member.session);
      expect(await store[method]!(requestFor([a, c]))).toMatch(/^(refused|undecided)$/);
    }),
  );
}

/** Wraps a test so that it is skipped if the store does not implement `method`. */
function withMethod(
  factory: StoreFactory,
  method: "joinIfFree" | "joinAll" | "leaveAll",
  run: (member: Member, places: [ContenderKey, ContenderKey, ContenderKey]) => Promise<void>,
): (context: TestContext) => Promise<void> {
  return ({ skip }) =>
    withStore(factory, async (fixture: Fixture) => {
      const member = await fixture.member();
      if (!member.store[method]) skip(`not applicable: the store has no ${method}`);
      const place = (number: number): ContenderKey =>
        member.place(fixture.queue(`${number}`), number);
      await run(member, [place(1), place(2), place(3)]);
    })();
}

function requestFor(places: readonly ContenderKey[]): AdmissionRequest {
  return { places, metadata: "", totalPermits: 1 };
}

async function queued(
  { store }: Member,
  places: readonly ContenderKey[],
): Promise<readonly string[]> {
  const queues = await Promise.all(places.map(({ queue }) => store.contenders(queue, 2)));
  return idsOf(queues.flat());
}
