/** A program that does what it is told, for the tests of its supervisor. */
import { runSupervised } from "../src/supervisor/supervised-program.ts";
import { DAMAGE } from "./damage.ts";

const [name, mood] = process.argv.slice(2);

await runSupervised(async (supervisor) => {
  if (mood === "broken") throw new Error("no soup", { cause: new Error("the disk is full") });
  if (mood === "damaged") await supervisor.halt([DAMAGE], new Error("a file is damaged"));
  supervisor.report({ name });
  const told: unknown[] = [];
  return {
    told: (message) => void told.push(message),
    asked: async (request) => {
      if (request === "fail") supervisor.fail(new Error("told to fail"));
      if (request === "refuse") throw new Error("not today");
      if (request === "mood") return process.env["MOOD"];
      return { request, told };
    },
    stop: async () => {},
  };
});
