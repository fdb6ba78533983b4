import { expectTypeOf } from "vitest";
import type { Registry } from "../src/index.ts";

expectTypeOf<Registry["metrics"]>().toBeFunction();
