// Runs one command per input line on the directory in its argument, and prints the outcome.
import cluster from "node:cluster";
import { once } from "node:events";
import { readlink, unlink, writeFile } from "node:fs/promises";
import { createInterface } from "node:readline";
import { lockDirectory } from "@quorate/runtime/directory-lock";

const directory = process.argv[2];

const commands = {
  /** The process ID outside the PID namespace. */
  pid: () => readlink("/proc/self"),
  lock: () => lockDirectory(directory).then(() => "locked"),
  async fork() {
    const [first] = await once(cluster.fork(), "message");
    const [second] = await once(cluster.fork(), "message");
    return `${first} ${second}`;
  },
  async compete() {
    for (let wins = 0; wins < 10;) {
      const lock = await lockDirectory(directory).catch((error) => {
        if (error.code !== "in-use") throw error;
      });
      if (!lock) continue;
      await writeFile(`${directory}/inside`, "", { flag: "wx" });
      await unlink(`${directory}/inside`);
      await lock[Symbol.asyncDispose]();
      wins++;
    }
    return "alone";
  },
};

if (cluster.isWorker) {
  process.send(await commands.lock().catch((error) => error.code));
} else {
  for await (const line of createInterface({ input: process.stdin })) {
    const outcome = await commands[line]().catch((error) => `${error.code}: ${error.message}`);
    console.log(outcome);
  }
}
