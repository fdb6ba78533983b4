import { describe, expect, it } from "vitest";
import { idsOf, NOBODY, type StoreFactory, withStore } from "./store-under-test.ts";

export function sessionCases(factory: StoreFactory): void {
  describe("sessions", () => {
    it(
      "a session has a unique ID that is valid in a key, and at least the requested TTL",
      withStore(factory, async (fixture) => {
        const { store, session } = await fixture.member();
        const other = await store.openSession(fixture.minTtlMs);
        expect(other.id).not.toBe(session);
        for (const id of [session, other.id]) expect(id).toMatch(/^[\w-]{1,64}$/);
        expect(other.ttlMs).toBeGreaterThanOrEqual(fixture.minTtlMs);
      }),
    );

    it(
      "a session that is not renewed expires permanently, and its contenders are removed",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        const watcher = await fixture.member();
        const doomed = await fixture.member(fixture.minTtlMs);
        const place = doomed.place(queue);
        const { ref } = await doomed.join(place);
        await fixture.passUntil(watcher.store.whenGone(queue, ref));
        expect(await watcher.store.contenders(queue, 10)).toEqual([]);
        expect(await doomed.store.keepAlive(doomed.session)).toBe("expired");
        expect(await doomed.tryJoin(place)).toBe("refused");
        expect(await doomed.store.standing(place, NOBODY)).toBe("gone");
      }),
    );

    it(
      "a session that is renewed in time outlives its TTL",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        const { minTtlMs } = fixture;
        const member = await fixture.member(minTtlMs);
        const place = member.place(queue);
        await member.join(place);
        for (let passedMs = 0; passedMs < 2 * minTtlMs; passedMs += minTtlMs / 4) {
          await fixture.pass(minTtlMs / 4);
          const renewal = await member.store.keepAlive(member.session);
          expect(renewal).toMatchObject({ ttlMs: expect.any(Number) as number });
        }
        expect(idsOf(await member.store.contenders(queue, 10))).toEqual([place.id]);
      }),
    );

    it(
      "closing a session removes its contenders immediately, and is idempotent",
      withStore(factory, async (fixture) => {
        const a = fixture.queue("a");
        const b = fixture.queue("b");
        const watcher = await fixture.member();
        const closing = await fixture.member();
        await closing.join(closing.place(a));
        await closing.join(closing.place(a, 1));
        await closing.join(closing.place(b, 0, "shared"));
        await closing.store.closeSession(closing.session);
        await closing.store.closeSession(closing.session);
        expect(await watcher.store.contenders(a, 10)).toEqual([]);
        expect(await watcher.store.contenders(b, 10)).toEqual([]);
        expect(await closing.store.keepAlive(closing.session)).toBe("expired");
      }),
    );
  });
}
