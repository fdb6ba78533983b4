import { describe, expect, it } from "vitest";
import {
  EVERYBODY,
  idsOf,
  NOBODY,
  type StoreFactory,
  withStore,
  type Fixture,
} from "./store-under-test.ts";

export function queueCases(factory: StoreFactory): void {
  describe("queues", () => {
    it(
      "contenders are ordered by arrival, and their tokens increase",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        const ada = await fixture.member();
        const bob = await fixture.member();
        const first = await ada.join(ada.place(queue));
        const second = await bob.join(bob.place(queue));
        const third = await ada.join(ada.place(queue, 1));
        expect(first.ahead).toEqual([]);
        expect(second.ahead).toEqual([first.ref]);
        expect(third.ahead).toEqual([second.ref]);
        expect(first.token).toBeGreaterThanOrEqual(1n);
        expect(second.token).toBeGreaterThan(first.token);
        expect(third.token).toBeGreaterThan(second.token);
      }),
    );

    it(
      "tokens keep increasing after the queue was empty",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        let last = 0n;
        for (let round = 0; round < 3; round++) {
          const member = await fixture.member();
          for (let again = 0; again < 2; again++) {
            const place = member.place(queue);
            const { token } = await member.join(place);
            expect(token).toBeGreaterThan(last);
            last = token;
            await member.store.leave(place, token);
          }
          await member.store.closeSession(member.session);
        }
      }),
    );

    it(
      "a retried join returns the same place and token",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        const ada = await fixture.member();
        const bob = await fixture.member();
        const place = ada.place(queue);
        const first = await ada.join(place);
        await bob.join(bob.place(queue));
        expect(await ada.join(place)).toEqual(first);
        expect(await ada.store.contenders(queue, 10)).toHaveLength(2);
      }),
    );

    it(
      "ahead lists the nearest contenders first, filtered by role and limit",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        const ada = await fixture.member();
        const places = [
          ada.place(queue, 0),
          ada.place(queue, 1, "shared"),
          ada.place(queue, 2),
          ada.place(queue, 3, "shared"),
        ];
        const refs: string[] = [];
        for (const place of places) refs.push((await ada.join(place)).ref);
        const bob = await fixture.member();
        const last = bob.place(queue, 0, "shared");
        const [w0, r1, w2, r3] = refs;
        const joined = await bob.join(last, { blockers: { roles: "exclusive", limit: 9 } });
        expect(joined).toMatchObject({ ahead: [w2, w0] });
        const ahead = async (roles: "any" | "exclusive", limit: number): Promise<unknown> =>
          bob.store.standing(last, { roles, limit });
        expect(await ahead("any", 9)).toEqual({ ahead: [r3, w2, r1, w0] });
        expect(await ahead("any", 2)).toEqual({ ahead: [r3, w2] });
        expect(await ahead("exclusive", 1)).toEqual({ ahead: [w2] });
        expect(await ahead("any", 0)).toEqual({ ahead: [] });
      }),
    );

    it(
      "queues whose names share a prefix are independent",
      withStore(factory, async (fixture) => {
        const names = ["a", "ab", "a/b", "a/b/c", "a.b", "ä 🔒", "a%2Fb"];
        const ada = await fixture.member();
        for (const name of names) {
          const { ahead } = await ada.join(ada.place(fixture.queue(name)));
          expect(ahead).toEqual([]);
        }
        for (const name of names) {
          const found = await ada.store.contenders(fixture.queue(name), 10);
          expect(found).toMatchObject([{ queue: fixture.queue(name), id: ada.session }]);
        }
      }),
    );

    it(
      "other clients immediately see the contenders in order, with token, role and metadata",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        const ada = await fixture.member();
        const bob = await fixture.member();
        const metadata = `über "order/7"\n${"é".repeat(2_000)}`;
        const first = await ada.join(ada.place(queue), { metadata });
        const second = await bob.join(bob.place(queue, 3, "shared"));
        const all = [
          { ...ada.place(queue), token: first.token, ref: first.ref, metadata },
          { ...bob.place(queue, 3, "shared"), token: second.token, ref: second.ref, metadata: "" },
        ];
        const other = (await fixture.member()).store;
        expect(await other.contenders(queue, 10)).toEqual(all);
        expect(await other.contenders(queue, 1)).toEqual(all.slice(0, 1));
        expect(await other.contenders(fixture.queue("empty"), 1)).toEqual([]);
      }),
    );

    it(
      "fifty concurrent joins from three clients get distinct places in one order",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        const members = [await fixture.member(), await fixture.member(), await fixture.member()];
        const joined = await Promise.all(
          Array.from({ length: 50 }, async (_, at) => {
            const member = members[at % members.length]!;
            const place = member.place(queue, at);
            return { id: place.id, ...(await member.join(place)) };
          }),
        );
        const inOrder = joined.toSorted((a, b) => Number(a.token - b.token));
        expect(new Set(joined.map(({ token }) => token)).size).toBe(50);
        expect(idsOf(await members[0]!.store.contenders(queue, 99))).toEqual(
          inOrder.map(({ id }) => id),
        );
        for (const [at, { ahead }] of inOrder.entries()) {
          expect(ahead).toEqual(at === 0 ? [] : [inOrder[at - 1]!.ref]);
        }
      }),
    );
  });
  leaveCases(factory);
}

function leaveCases(factory: StoreFactory): void {
  describe("leaving", () => {
    it(
      "removes only that contender of the session, and is idempotent",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        const ada = await fixture.member();
        const first = ada.place(queue);
        const second = ada.place(queue, 1);
        const { token } = await ada.join(first);
        await ada.join(second);
        await ada.store.leave(first, token);
        await ada.store.leave(first, token);
        expect(await ada.store.standing(first, NOBODY)).toBe("gone");
        expect(await ada.store.standing(second, EVERYBODY)).toEqual({ ahead: [] });
      }),
    );

    it(
      "with an old token does not remove a later contender in the same place",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        const ada = await fixture.member();
        const place = ada.place(queue);
        const { token } = await ada.join(place);
        await ada.store.leave(place, token);
        await ada.join(place);
        await ada.store.leave(place, token);
        expect(await ada.store.standing(place, NOBODY)).toEqual({ ahead: [] });
      }),
    );

    it(
      "without a token removes the contender and rejects later joins of that place",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        const ada = await fixture.member();
        const joined = ada.place(queue);
        const late = ada.place(queue, 1);
        await ada.join(joined);
        for (const place of [joined, late]) {
          await ada.store.leave(place, undefined);
          expect(await ada.tryJoin(place)).toBe("refused");
        }
        expect(await ada.store.contenders(queue, 10)).toEqual([]);
        expect(await ada.join(ada.place(queue, 2))).toMatchObject({ ahead: [] });
      }),
    );

    it("works for a contender of another client", withStore(factory, forcedOut));
  });
}

async function forcedOut(fixture: Fixture): Promise<void> {
  const queue = fixture.queue();
  const ada = await fixture.member();
  const bob = await fixture.member();
  await ada.join(ada.place(queue));
  const { ahead } = await bob.join(bob.place(queue));
  expect(ahead).toHaveLength(1);
  const [holder] = await bob.store.contenders(queue, 1);
  await bob.store.leave(holder!, holder!.token);
  expect(await bob.store.standing(bob.place(queue), EVERYBODY)).toEqual({ ahead: [] });
  expect(await ada.store.standing(ada.place(queue), EVERYBODY)).toBe("gone");
  expect(await ada.store.keepAlive(ada.session)).not.toBe("expired");
}
