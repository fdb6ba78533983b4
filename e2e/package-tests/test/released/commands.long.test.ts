import { describe, expect, it } from "vitest";
import { commandFlags } from "../../src/command-flags.ts";
import { gatewayRoutes } from "../../src/gateway-routes.ts";
import { ROOT } from "@quorate/packaging/workspace";
import { missing } from "./releases.ts";

const TIMEOUT_MS = 300_000;

describe("the commands and routes of earlier releases", () => {
  it("every command and flag still exists", { timeout: TIMEOUT_MS }, async () => {
    expect(missing("commands", await commandFlags(ROOT))).toEqual([]);
  });

  it("every HTTP route of the gateway still exists", { timeout: TIMEOUT_MS }, async () => {
    expect(missing("routes", await gatewayRoutes(ROOT))).toEqual([]);
  });
});
