import { type Command, InvalidArgumentError, Option } from "commander";
import type { PruneOptions } from "../../nodes/backup/prune-backups.ts";
import type { FileFormat } from "../../nodes/machines/cluster-file.ts";
import { gatewayCommand, wholeNumber } from "./ask-gateway.ts";
import type { CheckBackup, CreateOptions, KeyOptions, RestoreOptions } from "./backups.ts";

const PLACE = ["<place>", "a directory, or s3://BUCKET/PREFIX"] as const;
const KEYS = ["--keys <directory>", "the keys that encrypt the backups"] as const;
const S3_HELP = `
For s3://BUCKET/PREFIX, install @aws-sdk/client-s3. Set AWS_REGION, AWS_ACCESS_KEY_ID and
AWS_SECRET_ACCESS_KEY, or use an AWS profile or role. For a provider other than AWS, also set
AWS_ENDPOINT_URL.`;

const RESTORE_HELP = `
Start the nodes and a gateway with empty data directories, run this command, and then start the
services and background processes. Any that already run are paused, and must not have written.`;

/** Adds `backup` and its subcommands. */
export function addBackups(
  program: Command,
  format: FileFormat<string>,
  check?: CheckBackup,
): void {
  const name = program.name();
  const backup = program
    .command("backup")
    .description("Back up and restore a whole cluster.")
    .addHelpText(
      "after",
      `
Examples:
  ${name} backup create backups             add a restore point
  ${name} backup create backups --follow    add one every second, until Ctrl-C
  ${name} backup restore backups --at 2026-03-01T12:00:00Z
  ${name} backup prune backups --days 7 --daily 30
${S3_HELP}`,
    );
  gatewayCommand(backup, "create")
    .description("Add a restore point. Only the changes since the last one are copied.")
    .argument(...PLACE)
    .option("--full", "copy everything")
    .option("--differential", "copy the changes since the last full backup")
    .option("--follow", "add a restore point every second, until Ctrl-C")
    .option(...KEYS)
    .addOption(
      new Option("--plaintext", "back up an encrypted cluster without keys").conflicts("keys"),
    )
    .action((place: string, options: CreateOptions) =>
      run(({ create }) => create(format, place, options)),
    );
  backup
    .command("list")
    .description("List the restore points.")
    .argument(...PLACE)
    .option("--json", "print one JSON object")
    .action((place: string, { json }: { readonly json?: true }) =>
      run(({ list }) => list(place, json)),
    );
  backup
    .command("verify")
    .description("Read all backups, and report corrupt or missing parts.")
    .argument(...PLACE)
    .option(...KEYS)
    .action((place: string, options: KeyOptions) => run(({ verify }) => verify(place, options)));
  gatewayCommand(backup, "restore")
    .description("Restore a backup into a new, running cluster that was never written to.")
    .argument(...PLACE)
    .option("--at <time>", "use the last backup made by then (default: the newest)", timeOf)
    .option(...KEYS)
    .addHelpText("after", RESTORE_HELP)
    .action((place: string, options: RestoreOptions) =>
      run(({ restore }) => restore(format, place, options, restoringCommand(program), check)),
    );
  backup
    .command("prune")
    .description("Remove old backups. The newest one is always retained.")
    .argument(...PLACE)
    .requiredOption("--days <number>", "retain all backups of this many days", wholeNumber(0))
    .option("--daily <number>", "retain one backup a day for this many days", wholeNumber(0), 0)
    .option("--dry-run", "only print what would be removed")
    .option("--no-verify", "do not read the newest restore point first, which needs its keys")
    .option(...KEYS)
    .action((place: string, options: PruneOptions & KeyOptions) =>
      run(({ prune }) => prune(place, options)),
    );
}

/** Returns the program's command that creates a cluster from a backup, if it has one. */
function restoringCommand(program: Command): string | undefined {
  const found = program.commands.find(({ options }) =>
    options.some(({ long }) => long === "--restore"),
  );
  return found && `${program.name()} ${found.name()} --restore`;
}

/** Loads the actions only when one runs, so that `--help` stays fast. */
const loadActions = () => import("./backups.ts");
type Actions = Awaited<ReturnType<typeof loadActions>>;

async function run(action: (backups: Actions) => Promise<void>): Promise<void> {
  const backups = await loadActions();
  await backups.withClusterErrors(() => action(backups));
}

const ISO_TIME = /^(\d{4}-\d\d-\d\d)(?:([T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(\S+)?)?$/;

/**
 * Parses an ISO 8601 time, and returns ms since 1970. Without a zone, a time is local and a date is
 * midnight UTC; the zone that was used is then printed to stderr.
 */
export function timeOf(input: string): number {
  const [, date, time, zone] = ISO_TIME.exec(input) ?? [];
  const timeMs = date === undefined ? NaN : Date.parse(input);
  // `Date.parse` reads February 30 as a day in March.
  if (Number.isNaN(timeMs) || new Date(date ?? "").toISOString().slice(0, 10) !== date) {
    throw new InvalidArgumentError("It must be a time such as 2026-03-01T12:00:00Z.");
  }
  if (zone === undefined) {
    const used = time === undefined ? "UTC" : Intl.DateTimeFormat().resolvedOptions().timeZone;
    const exact = new Date(timeMs).toISOString();
    process.stderr.write(`${input} has no time zone; using ${used}, which gives ${exact}\n`);
  }
  return timeMs;
}
