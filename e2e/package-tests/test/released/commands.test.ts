/** @module-tag long */
import { describe, expect, it } from "vitest";
import { commandFlags } from "../../src/command-flags.ts";
import { gatewayRoutes } from "../../src/gateway-routes.ts";
import { ROOT } from "../../src/workspace.ts";
import { listNames, missing } from "./releases.ts";

const TIMEOUT_MS = 300_000;

describe("what an earlier release could be asked for, it can be asked for today", () => {
  it("each command with its flags", { timeout: TIMEOUT_MS }, async () => {
    expect(listNames()).toContain("commands");
    expect(missing("commands", await commandFlags(ROOT))).toEqual([]);
  });

  it("each HTTP route of the gateway", { timeout: TIMEOUT_MS }, async () => {
    expect(listNames()).toContain("routes");
    expect(missing("routes", await gatewayRoutes(ROOT))).toEqual([]);
  });
});
