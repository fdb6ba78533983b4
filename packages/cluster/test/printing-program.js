/** A command line whose commands keep printing, for `closed-pipe.long.test.ts`. */
import { Command, runProgram, showRedrawn } from "@quorate/cluster/commands/internal";
import { setImmediate } from "node:timers/promises";

const program = new Command("printer");
program.command("work").action(async () => {
  // More than a pipe can buffer.
  for (let line = 0; line < 2_000; line++) {
    process.stdout.write(`${".".repeat(1_000)}\n`);
    await setImmediate();
  }
  console.error("finished");
});
program.command("follow").action(async () => {
  const view = { screen: String, line: String, redrawMs: 1, lineMs: 1 };
  const never = { received: new Promise(() => {}), isReceived: false };
  await showRedrawn(process.stdout, view, async () => "state", never);
  console.error("finished");
});
await runProgram(program, process.argv);
