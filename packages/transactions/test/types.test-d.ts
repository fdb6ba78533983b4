import { expectTypeOf } from "vitest";
import type { createTransactions, Outbox, OutboxMetrics, SagaSteps } from "../src/index.ts";

declare const tx: ReturnType<typeof createTransactions>;

const define = (steps: SagaSteps<{ to: string }>) =>
  steps
    .step("hotel", {
      run: async ({ input }) => ({ room: input.to.length }),
      undo: async ({ result }) => {
        expectTypeOf(result).toEqualTypeOf<{ room: number } | undefined>();
      },
    })
    .step("mail", {
      run: async ({ results }) => void expectTypeOf(results.hotel.room).toBeNumber(),
    });

const outcome = await tx.saga("inferred", define).run("t1", { to: "Rome" });
if (outcome.kind === "finished") expectTypeOf(outcome.results.hotel.room).toBeNumber();

tx.saga<{ to: string }>("input", define);
tx.saga<{ to: string }, { hotel: { room: number } }>("both", define);
tx.saga<number>("inline", (steps) => steps.step("a", { run: async ({ input }) => input + 1 }));
tx.saga("untyped", (steps) => steps.step("a", { run: async ({ input }) => input.to }));

declare const outbox: Outbox;
expectTypeOf(outbox.metrics()).toEqualTypeOf<OutboxMetrics>();
