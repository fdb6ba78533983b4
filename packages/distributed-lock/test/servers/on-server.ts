import { afterAll, afterEach, beforeAll, describe } from "vitest";
import { coordinationStoreCompliance } from "../../src/compliance/index.ts";
import { exampleCase } from "./example-case.ts";
import { failureCases } from "./failure-cases.ts";
import { onceCase } from "./once-case.ts";
import { recipeCases } from "./recipe-cases.ts";
import type { ServerKind } from "./server.ts";
import { tryCases } from "./try-cases.ts";
import { Workbench } from "./workbench.ts";

/**
 * Declares the shared tests and `ownCases` against a real server. If the server is not installed,
 * they are skipped with the reason.
 */
export function onServer(kind: ServerKind, ownCases: (bench: Workbench) => void): void {
  const skipNote = kind.missing === undefined ? "" : `: skipped, ${kind.missing}`;
  describe.skipIf(kind.missing !== undefined)(`on a real ${kind.name}${skipNote}`, () => {
    const bench = new Workbench(kind);
    beforeAll(() => bench.start());
    afterEach(() => bench.closeAll());
    afterAll(() => bench.stop());

    coordinationStoreCompliance(`the store on ${kind.name}`, async () => ({
      minTtlMs: kind.minTtlMs,
      connect: async () => (await bench.connect()).store,
      stop: () => bench.closeAll(),
    }));
    recipeCases(bench);
    tryCases(bench);
    onceCase(bench);
    if (kind.hasExample !== false) exampleCase(kind, bench);
    ownCases(bench);
    // These run last because they kill the server.
    failureCases(kind, bench);
  });
}
