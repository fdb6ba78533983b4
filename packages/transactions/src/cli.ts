/**
 * The command `quorate-transactions`: for whoever looks after transactions that wait.
 *
 * @packageDocumentation
 */
import { Argument, Command } from "commander";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { Verdict } from "./core/coordinator.ts";
import type { InDoubt } from "./recovery.ts";
import { Transactions } from "./transactions.ts";

/** Of a wrong command line, or what cannot be done. */
const EXIT_FAILED = 2;

/** Runs the command that `argv` (as of `process.argv`) asks for, and ends the process: a pool may keep it alive. */
export async function runCommandLine(argv: readonly string[]): Promise<void> {
  const program = new Command("quorate-transactions")
    .description("Show and end transactions that wait.")
    .exitOverride((end) => process.exit(end.exitCode === 0 ? 0 : EXIT_FAILED))
    .addHelpText(
      "after",
      `
MODULE is a file of yours that exports what createTransactions has made:
  quorate-transactions list ./transactions.js`,
    );
  const command = (name: string, description: string): Command =>
    program
      .command(name)
      .copyInheritedSettings(program)
      .description(description)
      .argument("<module>", "exports what createTransactions has made");

  command("list", "Show which promises wait for a decision or a participant, and why.")
    .option("--json", "as one JSON array")
    .action(async (module: string, { json }: { readonly json?: true }) => {
      const found = await (await load(module)).inDoubt();
      await print(json ? JSON.stringify(found, undefined, 2) : inWords(found));
    });
  command("outcome", "Show how a transaction ended; one that has not ended is aborted for good.")
    .argument("<id>")
    .action(async (module: string, id: string) => print(await (await load(module)).outcome(id)));
  command("force", "End one promise by hand, whatever was decided: the others may end otherwise.")
    .argument("<participant>", "as list shows it")
    .argument("<branch>", "as list shows it")
    .addArgument(new Argument("<verdict>").choices(["commit", "abort"]))
    .action(async (module: string, participant: string, branch: string, as: Verdict) => {
      const tx = await load(module);
      const isThere = (await tx.inDoubt()).some(
        (each) => each.participant === participant && each.branch === branch,
      );
      if (!isThere) throw new Error(`${participant} has promised nothing by the name ${branch}`);
      await tx.force({ participant, branch }, as);
      await print(`${participant} was told to ${as} ${branch}`);
    });

  try {
    await program.parseAsync(argv);
    process.exit();
  } catch (error) {
    process.stderr.write(`quorate-transactions: ${(error as Error).message}\n`);
    process.exit(EXIT_FAILED);
  }
}

async function load(module: string): Promise<Transactions> {
  const exported: unknown[] = Object.values(await import(pathToFileURL(resolve(module)).href));
  const [first, ...more] = exported.filter((each) => each instanceof Transactions);
  if (first && more.length === 0) return first;
  const count = first ? "more than one" : "nothing";
  throw new Error(`${module} exports ${count} that createTransactions has made`);
}

function inWords(found: readonly InDoubt[]): string {
  if (found.length === 0) return "nothing waits";
  return found.map((each) => `${each.explain()}\n  ${each.participant} ${each.branch}`).join("\n");
}

/** Resolves once it is written: the process ends then. Whoever has named a branch says nothing to the terminal. */
function print(text: string): Promise<void> {
  const shown = text.replaceAll(/[^\P{Cc}\n]/gu, "\uFFFD");
  return new Promise((done) => void process.stdout.write(`${shown}\n`, () => done()));
}
