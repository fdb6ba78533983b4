import { describe, expect, it } from "vitest";
import type { CoordinationStore } from "../store/coordination-store.ts";
import { type StoreFactory, withStore, type Workshop } from "./store-under-test.ts";

export function recordCases(factory: StoreFactory): void {
  /** Declares a case that is skipped if the store does not implement records. */
  function recordCase(
    title: string,
    run: (workshop: Workshop, reader: CoordinationStore) => Promise<void>,
  ): void {
    it(title, ({ skip }) =>
      withStore(factory, async (workshop) => {
        const { store } = await workshop.member();
        if (!store.writeRecord) skip("the store has no records, so locks.once is unavailable");
        await run(workshop, store);
      })(),
    );
  }

  describe("records", () => {
    recordCase("a record is replaced whole and outlives its writer", async (workshop, reader) => {
      const queue = workshop.queue();
      expect(await reader.readRecord!(queue)).toBeUndefined();
      for (const record of ["x".repeat(4_096), `{"a":"é😀'\\"}`]) {
        const writer = await workshop.member();
        const place = writer.place(queue);
        const { token } = await writer.join(place);
        expect(await writer.store.writeRecord!(place, token, record)).toBe("written");
        expect(await writer.store.writeRecord!(place, token, record)).toBe("written");
        await writer.store.leave(place, token);
        await writer.store.closeSession(writer.session);
        expect(await reader.readRecord!(queue)).toBe(record);
      }
    });

    recordCase("a record is not a contender of any queue", async (workshop, reader) => {
      const queue = workshop.queue();
      const writer = await workshop.member();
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
    });

    recordCase("a contender that has left cannot write", async (workshop, reader) => {
      const queue = workshop.queue();
      const writer = await workshop.member();
      const place = writer.place(queue);
      const { token } = await writer.join(place);
      await writer.store.leave(place, token);
      expect(await writer.store.writeRecord!(place, token, "late")).toBe("gone");
      await writer.join(place);
      expect(await writer.store.writeRecord!(place, token, "old token")).toBe("gone");
      expect(await reader.readRecord!(queue)).toBeUndefined();
    });

    recordCase("a contender whose session has expired cannot write", async (workshop, reader) => {
      const queue = workshop.queue();
      const writer = await workshop.member(workshop.minTtlMs);
      const place = writer.place(queue);
      const { token, ref } = await writer.join(place);
      await workshop.passUntil(reader.whenGone(queue, ref));
      expect(await writer.store.writeRecord!(place, token, "late")).toBe("gone");
      expect(await reader.readRecord!(queue)).toBeUndefined();
    });
  });
}
