/**
 * A module for the command line's tests. The directory `STATE` holds the decisions, and a file with
 * the participant's prepared branches, one per line.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createTransactions, logDecisions, type Participant } from "@quorate/transactions";

const directory = process.env["STATE"]!;
const file = join(directory, "branches");
const branches = () => readFileSync(file, "utf8").split("\n").filter(Boolean);

const stock: Participant = {
  check: async () => {},
  begin: async () => ({ prepare: async () => {}, rollback: async () => {} }),
  handle: () => undefined,
  finish: async (name) => {
    const others = branches().filter((each) => each !== name);
    writeFileSync(file, others.join("\n"));
  },
  inDoubt: async () => {
    if (branches().includes("down")) throw new Error("down\u001B[2J\nforged line");
    return branches().map((name) => ({ name, ageMs: 12_000 }));
  },
};

export const shop = createTransactions({
  name: "shop",
  decisions: logDecisions(join(directory, "decisions")),
  participants: { stock },
});
shop.saga("trip", (steps) => steps.step("hotel", { run: async () => {}, undo: async () => {} }));

/**
 * Exporting the same coordinator twice is not ambiguous.
 *
 * @alias
 */
export default shop;

// Keeps the process alive, as a pool does.
setInterval(() => {}, 60_000);
