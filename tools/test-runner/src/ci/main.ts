/**
 * Selects and records checks for `.ci/run`, from the repository root. It runs before anything is
 * installed, so this directory imports only modules of Node.js.
 */
import {
  allChecks,
  checksNamed,
  dueChecks,
  mutantsOfGate,
  outstandingChecks,
  partOf,
} from "./checks.ts";
import { readRecord, writeRecord } from "./record.ts";

/** Returns the lines to print. */
function run([command, ...args]: readonly string[]): readonly string[] {
  switch (command) {
    case "list":
      return allChecks();
    case "parts":
      return [JSON.stringify([...new Set(allChecks().map(partOf))])];
    case "named":
      return checksNamed(args[0]!);
    case "gate-mutants":
      return mutantsOfGate();
    case "outstanding":
      return outstandingChecks(readRecord());
    case "due":
      return dueChecks(readRecord()).map((row) => row.join(" "));
    case "record": {
      const [outcome, check = "", commit = "", cpu, wall] = args;
      const pass = { commit, cpuSeconds: Number(cpu), wallSeconds: Number(wall) };
      const record = readRecord();
      // An earlier pass would let later runs skip a check that has failed since.
      if (outcome === "passed") record.set(check, pass);
      else record.delete(check);
      writeRecord(allChecks(), record);
      return [];
    }
    default:
      throw new Error(`unknown command: ${command}`);
  }
}

for (const line of run(process.argv.slice(2))) process.stdout.write(`${line}\n`);
