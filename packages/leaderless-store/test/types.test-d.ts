import { expectTypeOf } from "vitest";
import type { LeaderlessNode } from "../src/index.ts";

expectTypeOf<LeaderlessNode["metrics"]>().toBeFunction();
