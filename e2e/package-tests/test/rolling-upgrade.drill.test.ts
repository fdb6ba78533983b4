import { describe } from "vitest";
import { testRollingUpgrade } from "./rolling-upgrade.ts";

describe.each(["8824a718", "63be3c9d", "2fda61ce"])("a rolling upgrade from %s", (release) => {
  testRollingUpgrade(release);
});
