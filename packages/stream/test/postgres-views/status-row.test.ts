import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { StatusRow } from "../../src/postgres-views/database/status-row.ts";

const OUTPUT = { table: "sums", sqlName: "sums", oid: 1, overwrite: false };

/** Checks an output whose rows, and their owner if any, are committed after the first statement. */
function checkOwner(owners) {
  const status = new StatusRow({ statusTable: "status", name: "shop", clock: new VirtualClock() });
  let statements = 0;
  const select = async (text) => {
    if (statements++ === 0) return [];
    return text.includes("FROM status") ? owners : [{}];
  };
  return status.checkOwner({ select }, OUTPUT);
}

it("accepts the rows that another run of the same views commits during the check", async () => {
  await expect(checkOwner([{ name: "shop", isOurs: true }])).resolves.toBeUndefined();
});

it("refuses rows that no views have written", async () => {
  await expect(checkOwner([])).rejects.toThrow("did not write the rows in sums");
});
