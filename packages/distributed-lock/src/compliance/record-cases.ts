import { describe, expect, it, type TestContext } from "vitest";
import type { CoordinationStore } from "../store/coordination-store.ts";
import { type Fixture, type StoreFactory, withStore } from "./store-under-test.ts";

export function recordCases(factory: StoreFactory): void {
  /** Wraps a test so that it is skipped if the store does not implement records. */
  function withRecords(
    run: (fixture: Fixture, reader: CoordinationStore) => Promise<void>,
  ): (context: TestContext) => Promise<void> {
    return ({ skip }) =>
      withStore(factory, async (fixture) => {
        const { store } = await fixture.member();
        if (!store.writeRecord) skip("not applicable: the store has no records for locks.once");
        await run(fixture, store);
      })();
  }

  describe("records", () => {
    it(
      "a record is replaced whole and outlives its writer",
      withRecords(async (fixture, reader) => {
        const queue = fixture.queue();
        expect(await reader.readRecord!(queue)).toBeUndefined();
        for (const record of ["x".repeat(4_096), `{"a":"é😀'\\"}`]) {
          const writer = await fixture.member();
          const place = writer.place(queue);
          const { token } = await writer.join(place);
          expect(await writer.store.writeRecord!(place, token, record)).toBe("written");
          expect(await writer.store.writeRecord!(place, token, record)).toBe("written");
          await writer.store.leave(place, token);
          await writer.store.closeSession(writer.session);
          expect(await reader.readRecord!(queue)).toBe(record);
        }
      }),
    );

    it(
      "a record is not a contender of any queue",
      withRecords(async (fixture, reader) => {
        const queue = fixture.queue();
        const writer = await fixture.member();
        const place = writer.place(queue);
        const { token } = await writer.join(place);
        await writer.store.writeRecord!(place, token, "done");
        await writer.store.leave(place, token);
        expect(await reader.contenders(queue, 10)).toEqual([]);
        expect((await writer.join(place)).ahead).toEqual([]);
        for (const other of [`${queue}/record`, `${queue}2`, queue.slice(0, -1)]) {
          expect(await reader.readRecord!(other)).toBeUndefined();
          expect(await reader.contenders(other, 10)).toEqual([]);
        }
      }),
    );

    it(
      "a contender that has left cannot write",
      withRecords(async (fixture, reader) => {
        const queue = fixture.queue();
        const writer = await fixture.member();
        const place = writer.place(queue);
        const { token } = await writer.join(place);
        await writer.store.leave(place, token);
        expect(await writer.store.writeRecord!(place, token, "late")).toBe("gone");
        await writer.join(place);
        expect(await writer.store.writeRecord!(place, token, "old token")).toBe("gone");
        expect(await reader.readRecord!(queue)).toBeUndefined();
      }),
    );

    it(
      "a contender whose session has expired cannot write",
      withRecords(async (fixture, reader) => {
        const queue = fixture.queue();
        const writer = await fixture.member(fixture.minTtlMs);
        const place = writer.place(queue);
        const { token, ref } = await writer.join(place);
        await fixture.passUntil(reader.whenGone(queue, ref));
        expect(await writer.store.writeRecord!(place, token, "late")).toBe("gone");
        expect(await reader.readRecord!(queue)).toBeUndefined();
      }),
    );
  });
}
