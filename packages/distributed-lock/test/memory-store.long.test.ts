import { exitCase } from "./servers/exit-case.ts";

exitCase("memory", () => 0);
