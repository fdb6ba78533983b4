/**
 * The command `quorate-transactions`, which prints the schema, and inspects and resolves
 * transactions and sagas.
 *
 * @packageDocumentation
 */
import {
  EXIT_USAGE,
  type Failure,
  type JsonFlag,
  printLine,
  printLines,
  runProgram,
} from "@quorate/runtime/command-line/internal";
import { describeValue, messageOf } from "@quorate/runtime/options/internal";
import { Argument, Command } from "commander";
import {
  type Database,
  type SchemaFlags,
  schemaScript,
  schemaStatements,
} from "./command-line/schema-sql.ts";
import { loadExport } from "./command-line/user-module.ts";
import type { Verdict } from "./core/coordinator.ts";
import type { SagaResolution } from "./saga/sagas.ts";
import { TransactionsError } from "./transactions-error.ts";
import type { Transactions } from "./transactions.ts";

/** A database or service failed. */
const EXIT_FAILED = 1;

const HELP = `
<module> is a JavaScript or TypeScript file that exports the result of createTransactions.

Examples:
  quorate-transactions list ./transactions.js
  quorate-transactions schema postgres --parts decisions,outbox --grant app

Exit codes: 0 success, 1 the operation failed, 2 invalid arguments or module.`;

/**
 * Runs the command, and then exits the process, because the module's pools may keep it alive.
 *
 * @param argv In the form of `process.argv`.
 */
export async function runCommandLine(argv: readonly string[]): Promise<void> {
  const program = new Command("quorate-transactions")
    .description("Inspect and resolve transactions and sagas, and print their SQL schema.")
    .showHelpAfterError("(add --help for usage)")
    .addHelpText("after", HELP);
  addTransactionCommands(program);
  addSagaCommands(program);
  addSchemaCommand(program);
  await runProgram(program, argv, explain);
  // The callback runs when an error message has been written.
  process.stderr.write("", () => process.exit());
}

function explain(error: unknown): Failure {
  // A failed connection to a host with several addresses has no message of its own.
  const reason: unknown = error instanceof AggregateError ? (error.errors[0] ?? error) : error;
  const isUsage = error instanceof TransactionsError && error.code === "invalid-option";
  return { lines: [messageOf(reason)], exitCode: isUsage ? EXIT_USAGE : EXIT_FAILED };
}

function addTransactionCommands(program: Command): void {
  moduleCommand(program, "list", "List the branches in doubt, oldest first.")
    .option("--json", "print a JSON array")
    .action(async (module: string, { json }: JsonFlag) => {
      const branches = await (await load(module)).inDoubt();
      if (json) return printJson(branches);
      if (branches.length === 0) return printLine("no branches are in doubt");
      const lines = branches.flatMap((each) => [
        each.explain(),
        `  ${each.participant} ${each.branch}`,
      ]);
      return printLines(lines);
    });
  moduleCommand(program, "outcome", "Print a transaction's outcome. Aborts it if it is undecided.")
    .argument("<id>", "the transaction's ID")
    .action(async (module: string, id: string) =>
      printLine(await (await load(module)).outcome(id)),
    );
  moduleCommand(program, "force", "Commit or abort one branch. This can break atomicity.")
    .argument("<participant>", "as printed by list")
    .argument("<branch>", "as printed by list")
    .addArgument(new Argument("<verdict>", "how to finish it").choices(["commit", "abort"]))
    .option("--no-check", "do not check that the branch is in doubt, which needs all servers")
    .action(force);
}

async function force(
  module: string,
  participant: string,
  branch: string,
  verdict: Verdict,
  { check }: { readonly check: boolean },
): Promise<void> {
  const tx = await load(module);
  if (check) {
    const branches = await tx.inDoubt().catch((cause: unknown) => {
      const message = `${messageOf(cause)}; add --no-check to force the branch without this check`;
      throw new TransactionsError("unavailable", message, { cause });
    });
    if (!branches.some((each) => each.participant === participant && each.branch === branch)) {
      const message = `${describeValue(participant)} has no branch ${branch} in doubt; run list`;
      throw new TransactionsError("invalid-option", message);
    }
  }
  await tx.force({ participant, branch }, verdict);
  await printLine(`${participant} was told to ${verdict} ${branch}`);
}

function addSagaCommands(program: Command): void {
  moduleCommand(program, "sagas", "List the open sagas, oldest first.")
    .option("--json", "print a JSON array")
    .action(async (module: string, { json }: JsonFlag) => {
      const sagas = await (await load(module)).openSagas();
      if (json) return printJson(sagas);
      if (sagas.length === 0) return printLine("no sagas are open");
      const lines = sagas.flatMap((each) => [each.explain(), `  ${each.saga} ${each.id}`]);
      return printLines(lines);
    });
  const resolution = new Argument(
    "<resolution>",
    "retry its current step, compensate its steps, or close it without running anything",
  ).choices(["retry", "compensate", "abandon"]);
  moduleCommand(program, "resolve", "Take over an open saga and finish it in this process.")
    .argument("<saga>", "as printed by sagas")
    .argument("<id>", "as printed by sagas")
    .addArgument(resolution)
    .action(async (module: string, saga: string, id: string, how: SagaResolution) => {
      const { kind } = await (await load(module)).resolveSaga({ saga, id }, how);
      await printLine(kind);
    });
}

function addSchemaCommand(program: Command): void {
  const database = new Argument("[database]", "mysql includes MariaDB")
    .choices(["postgres", "mysql"])
    .default("postgres");
  program
    .command("schema")
    .description("Print the SQL for your migrations, so that the application needs no DDL rights.")
    .addArgument(database)
    .option(
      "--parts <list>",
      "comma-separated: decisions, actions, undo, outbox (PostgreSQL only) (default: all)",
      (list, earlier?: readonly string[]) => [...(earlier ?? []), ...list.split(",")],
    )
    .option(
      "--guard <table>",
      "guard this table for undo; repeat it for more tables",
      (table, earlier?: readonly string[]) => [...(earlier ?? []), table],
    )
    .option("--module <file>", "a file that exports mysqlUndo(pool); MySQL needs it for --guard")
    .option("--grant <role>", "grant the needed privileges to this role, or user@host for MySQL")
    .option("--json", "print a JSON array of statements")
    .action(async (chosen: Database, flags: SchemaFlags & JsonFlag) => {
      const statements = await schemaStatements(chosen, flags);
      if (flags.json) return printJson(statements);
      return printLines(schemaScript(chosen, statements).split("\n"));
    });
}

function moduleCommand(program: Command, name: string, description: string): Command {
  return program
    .command(name)
    .description(description)
    .argument("<module>", "a file that exports the result of createTransactions");
}

function printJson(value: unknown): Promise<void> {
  return printLines(JSON.stringify(value, undefined, 2).split("\n"));
}

function load(module: string): Promise<Transactions> {
  return loadExport<Transactions>(module, "createTransactions()", ["inDoubt", "outcome", "force"]);
}
