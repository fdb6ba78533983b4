import { describe, expect, it } from "vitest";
import { type StoreFactory, withStore } from "./store-under-test.ts";

export function waitingCases(factory: StoreFactory): void {
  describe("waiting", () => {
    it(
      "whenGone resolves immediately for a contender that is not in the queue",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        const ada = await fixture.member();
        const { ref, token } = await ada.join(ada.place(queue));
        await ada.store.leave(ada.place(queue), token);
        await expect(ada.store.whenGone(queue, ref)).resolves.toBeUndefined();
      }),
    );

    it(
      "whenGone resolves even if another contender has reused the ID",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        const ada = await fixture.member();
        const { ref, token } = await ada.join(ada.place(queue));
        const gone = ada.store.whenGone(queue, ref);
        await ada.store.leave(ada.place(queue), token);
        const again = await ada.join(ada.place(queue));
        expect(again.ref).not.toBe(ref);
        await expect(gone).resolves.toBeUndefined();
        await expect(ada.store.whenGone(queue, ref)).resolves.toBeUndefined();
      }),
    );

    it(
      "a leave wakes all watchers of that contender and no others",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        const ada = await fixture.member();
        const bob = await fixture.member();
        const place = ada.place(queue);
        const { token, ref } = await ada.join(place);
        const other = await bob.join(bob.place(queue));
        const woken: string[] = [];
        const gone = [ada, bob].map(({ store }) => store.whenGone(queue, ref));
        const stays = new AbortController();
        const waits = bob.store
          .whenGone(queue, other.ref, { signal: stays.signal })
          .then(() => woken.push("other"))
          .catch(() => {});
        await ada.store.leave(place, token);
        await Promise.all(gone);
        expect(woken).toEqual([]);
        stays.abort(new Error("enough"));
        await waits;
      }),
    );

    it(
      "whenGone resolves when the contender's session is closed",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        const ada = await fixture.member();
        const bob = await fixture.member();
        const { ref } = await ada.join(ada.place(queue));
        const gone = bob.store.whenGone(queue, ref);
        await ada.store.closeSession(ada.session);
        await expect(gone).resolves.toBeUndefined();
      }),
    );

    it(
      "whenGone resolves when the contender's session expires",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        const ada = await fixture.member();
        const doomed = await fixture.member(fixture.minTtlMs);
        const { ref } = await doomed.join(doomed.place(queue));
        const gone = fixture.passUntil(ada.store.whenGone(queue, ref));
        await expect(gone).resolves.toBeUndefined();
      }),
    );

    it(
      "whenJoined resolves as soon as the queue has a contender",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        const ada = await fixture.member();
        const bob = await fixture.member();
        const joined = bob.store.whenJoined(queue);
        const place = ada.place(queue);
        const { token } = await ada.join(place);
        await expect(joined).resolves.toBeUndefined();
        await expect(bob.store.whenJoined(queue)).resolves.toBeUndefined();
        await ada.store.leave(place, token);
        const again = bob.store.whenJoined(queue);
        await ada.join(ada.place(queue, 1, "shared"));
        await expect(again).resolves.toBeUndefined();
      }),
    );

    it(
      "a wait settles after its signal aborts",
      withStore(factory, async (fixture) => {
        const queue = fixture.queue();
        const ada = await fixture.member();
        const { ref } = await ada.join(ada.place(queue));
        const controller = new AbortController();
        const { signal } = controller;
        const waits = [
          ada.store.whenGone(queue, ref, { signal }),
          ada.store.whenJoined(fixture.queue("empty"), { signal }),
        ].map((wait) => wait.catch(() => {}));
        controller.abort(new Error("enough"));
        await expect(Promise.all(waits)).resolves.toHaveLength(2);
      }),
    );
  });
}
