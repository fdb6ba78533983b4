import { join } from "node:path";
import { systemClock } from "@quorate/runtime";
import { createTransactions, kv, kvDecisions, logDecisions } from "@quorate/transactions";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { CENTURY_MS, expectSagasToResume, recoverTransactions } from "./interrupted-work.ts";
import { releases, storedData } from "./releases.ts";
import { contents, openKv } from "./stored-kv.ts";
import { expectTypedSagasToResume } from "./typed-work.ts";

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

describe.each(releases("typed-work"))("a key-value store written by $release", (recording) => {
  const openStore = async () => openKv(join(await storedData(recording), "store"));

  it("a shared lock admits readers, and rejects writers until its branch ends", async () => {
    const store = await openStore();
    const decisions = kvDecisions(store);
    const participants = { stock: kv(store) };
    const other = createTransactions({ name: "other", decisions, participants });
    const writePrice = () => other.run((t) => t.stock.put("price", "4"));

    await recoverTransactions(decisions, participants, async () => {
      expect((await other.run((t) => t.stock.get("price"))).kind).toBe("committed");
      expect((await writePrice()).kind).toBe("rejected");
    });
    expect(await contents(store, "order/")).toEqual({ "order/done": "3", "order/decided": "3" });
    expect(await contents(store, "price")).toEqual({ price: "3" });
    expect((await writePrice()).kind).toBe("committed");
  });

  it("sagas resume with their recorded steps and exact values", async () => {
    await expectTypedSagasToResume(kvDecisions(await openStore()));
  });

  it("a recorded pruning pass is not repeated in its period", async () => {
    const decisions = kvDecisions(await openStore());
    const find = vi.spyOn(decisions, "find");
    const prune = vi.spyOn(decisions, "prune");
    const clock = {
      now: () => systemClock.now(),
      wallTime: () => Date.parse("2025-06-01T00:00:00Z"),
      setTimer: (delayMs, fire) => systemClock.setTimer(delayMs, fire),
    };
    const options = { name: "pruner", decisions, participants: {}, keepMs: 86_400_000 };
    await using pruner = createTransactions(options, { clock });
    await pruner.start();
    await vi.waitFor(() => expect(find).toHaveResolvedWith("pruned"), { timeout: 30_000 });
    await pruner.stop();
    expect(prune).not.toHaveBeenCalled();
  });
});

describe.each(releases("stuck-saga"))("crashed takeovers written by $release", (recording) => {
  it("leave their saga stuck until an operator retries it", async () => {
    const decisions = logDecisions(await storedData(recording));
    onTestFinished(() => decisions.close());
    const onFailure = vi.fn<(error: Error) => void>();
    const options = { name: "travel", decisions, participants: {}, keepMs: CENTURY_MS, onFailure };
    await using transactions = createTransactions(options);
    const run = vi.fn<(call) => Promise<string>>(
      async ({ input, key }) => `new ${key} for ${input.to}`,
    );
    const trip = transactions.saga("trip", (steps) =>
      steps.step("hotel", { run }).step("flight", { run }),
    );
    const ref = { saga: "trip", id: "t1" };
    const lastError = expect.stringContaining("processes in a row crashed");
    expect(await transactions.openSagas()).toMatchObject([
      { ...ref, state: "stuck", step: "flight", lastError },
    ]);
    await transactions.start();
    await vi.waitFor(() => expect(onFailure).toHaveBeenCalled(), { timeout: 30_000 });
    expect(onFailure.mock.calls).toMatchObject([[{ code: "saga-stuck" }]]);
    expect(run).not.toHaveBeenCalled();

    expect(await transactions.resolveSaga(ref, "retry")).toEqual({
      kind: "finished",
      results: { hotel: "old hotel for Rome", flight: "new t1/flight for Rome" },
    });
    expect(await transactions.openSagas()).toEqual([]);
    expect(await decisions.list("saga/resumed/")).toEqual([]);
    expect(await trip.run("t2", { to: "Graz" })).toMatchObject({ kind: "finished" });
  });
});

describe.each(releases("released-saga"))("a released claim written by $release", (recording) => {
  it("lets recovery finish its saga before the claim expires", async () => {
    const decisions = logDecisions(await storedData(recording));
    onTestFinished(() => decisions.close());
    const limits = { keepMs: CENTURY_MS, overdueMs: CENTURY_MS / 4 };
    const options = { name: "travel", decisions, participants: {}, ...limits };
    await using transactions = createTransactions(options);
    const run = async ({ key }) => `new ${key}`;
    const trip = transactions.saga("trip", (steps) =>
      steps.step("hotel", { run }).step("flight", { run }),
    );
    expect(await transactions.openSagas()).toMatchObject([{ state: "waiting", step: "flight" }]);
    await transactions.start();
    await expect.poll(() => transactions.openSagas(), { timeout: 30_000 }).toEqual([]);
    expect(await trip.run("t1", undefined)).toEqual({
      kind: "finished",
      results: { hotel: "old hotel for Rome", flight: "new t1/flight" },
    });
  });
});

describe.each(releases("named-keys"))("an open saga written by $release", (recording) => {
  it("continues with idempotency keys that contain its name", async () => {
    const decisions = logDecisions(await storedData(recording));
    onTestFinished(() => decisions.close());
    const options = { name: "travel", decisions, participants: {}, keepMs: CENTURY_MS };
    await using transactions = createTransactions(options);
    const run = async ({ key }) => `new ${key}`;
    const trip = transactions.saga("trip", (steps) =>
      steps.step("hotel", { run }).step("flight", { run }),
    );
    expect(await trip.run("t1", { to: "Rome" })).toEqual({
      kind: "finished",
      results: { hotel: "travel/trip/t1/hotel", flight: "new travel/trip/t1/flight" },
    });
  });
});
