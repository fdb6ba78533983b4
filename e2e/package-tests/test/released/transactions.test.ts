/** @module-tag long */
import { join } from "node:path";
import { createTransactions, kv, kvDecisions, logDecisions } from "@quorate/transactions";
import { describe, expect, it, onTestFinished } from "vitest";
import { expectSagasToResume, recoverTransactions } from "./interrupted-work.ts";
import { releases, storedData } from "./releases.ts";
import { contents, openKv } from "./stored-kv.ts";

describe.each(releases("transactions"))("transactions written by $release", (recording) => {
  describe.each(["log", "kv"])("with the %s decision store", (kind) => {
    async function openDecisions(directory: string) {
      const path = join(directory, kind, "decisions");
      if (kind === "kv") return kvDecisions(await openKv(path));
      const decisions = logDecisions(path);
      onTestFinished(() => decisions.close());
      return decisions;
    }

    it("prepared branches follow their decision, and stay locked without one", async () => {
      const directory = await storedData(recording);
      const decisions = await openDecisions(directory);
      const stock = await openKv(join(directory, kind, "stock"));
      const participants = { stock: kv(stock) };
      const other = createTransactions({ name: "other", decisions, participants });
      const writeCart = () => other.run((t) => t.stock.put("cart/undecided", "new"));

      await recoverTransactions(decisions, participants, async () => {
        expect((await writeCart()).kind).toBe("rejected");
      });
      expect(await contents(stock, "order/")).toEqual({
        "order/done": "Käse",
        "order/decided": "Käse",
      });
      expect(await contents(stock, "cart/")).toEqual({
        "cart/aborted": "full",
        "cart/undecided": "full",
      });
      expect((await writeCart()).kind).toBe("committed");
    });

    it("sagas resume at the step that was interrupted", async () => {
      await expectSagasToResume(await openDecisions(await storedData(recording)));
    });
  });
});
