/** A program that the supervisor's tests control through arguments and requests. */
import { ClusterError } from "@quorate/cluster";
import { isSupervised, runSupervised } from "@quorate/cluster/internal";
import { DAMAGE } from "./damage.js";

const [name, mood] = process.argv.slice(2);

await runSupervised(async (supervisor) => {
  if (mood === "broken") throw new Error("no soup", { cause: new Error("the disk is full") });
  if (mood === "misconfigured") throw new ClusterError("invalid-option", "bad port");
  if (mood === "damaged") await supervisor.halt([DAMAGE], new Error("a file is damaged"));
  if (mood === "hangs") await new Promise(() => setInterval(() => {}, 1_000));
  if (mood === "exits") {
    console.error("an earlier warning");
    process.exit(7);
  }
  supervisor.report({ name });
  const messages = [];
  return {
    onMessage: (message) => void messages.push(message),
    onRequest: async (request) => {
      if (request === "fail") supervisor.fail(new Error("told to fail"));
      if (request === "restart") {
        process.send({ restartsWithinMs: 15_000 }, () => process.emit("SIGTERM"));
      }
      if (request === "refuse") throw new Error("not today");
      if (request === "supervised") return isSupervised();
      if (request === "log") {
        process.stdout.write("to stdout\n");
        process.stderr.write("to stderr\n");
      }
      if (request === "flood") {
        for (let line = 0; line < 5_000; line++) console.log(".".repeat(200));
        supervisor.fail(new Error("flooded"));
      }
      if (request === "mood") return process.env["MOOD"];
      return { request, messages };
    },
    stop: async () => {
      if (mood === "stop-throws") throw new Error("the soup is not finished");
      if (mood === "stop-is-cut") process.exit(75);
      if (mood === "stuck") await new Promise(() => setInterval(() => {}, 1_000));
    },
  };
});
