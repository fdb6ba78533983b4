/** Starts one case, and then runs as many operations as each message asks for. */
import type { StartWork } from "./cases.ts";

const [program, directory, ...sizes] = process.argv.slice(2) as [string, string, ...string[]];
// This process leads a group, which must not outlive the runner.
process.once("disconnect", () => process.kill(-process.pid, "SIGKILL"));
const { default: start } = (await import(program)) as { default: StartWork };
const work = await start(directory, Number(sizes[0]), Number(sizes[1]));
process.on(
  "message",
  (operations: number) => void work(operations).then(() => process.send!("done")),
);
process.send!("ready");
