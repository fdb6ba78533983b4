import { describe } from "vitest";
import { testRollingUpgrade } from "./rolling-upgrade.ts";

describe.each(["b963372", "2b3ba1d"])("a rolling upgrade from %s", (release) => {
  testRollingUpgrade(release);
});
