import { is } from "@quorate/runtime/options/internal";
import { type Command, Option } from "commander";
import { type Role, ROLES } from "../../nodes/machines/access.ts";
import { ClusterError, validate } from "../../cluster-error.ts";
import type { FileFormat } from "../../nodes/machines/cluster-file.ts";
import type { MachineOptions } from "../../nodes/machines/own-process.ts";
import { asJson } from "./terminal.ts";

/**
 * Adds one command per kind of process, such as `node --config FILE`. Each machine of a cluster
 * runs these commands, under systemd or in a container.
 *
 * @param processes The help text of each command, by command name.
 * @param run Called with the command's name and options to run the process.
 */
export function addProcesses<Name extends string>(
  program: Command,
  processes: Readonly<Record<Name, string>>,
  run: (name: Name, options: MachineOptions) => Promise<void>,
): void {
  validate.argument("processes", processes, is.object("an object of help texts by command name"));
  validate.argument("run", run, is.function);
  for (const [name, description] of Object.entries<string>(processes)) {
    program
      .command(name)
      .description(description)
      .requiredOption("--config <file>", "the cluster file, such as cluster.toml")
      .option(
        "--id <name>",
        "the process's name in the file (default: the one with this machine's address)",
      )
      .action((options: MachineOptions) => run(name as Name, options));
  }
}

/** Adds `certs` and `token`, which create the credentials of a cluster on several machines. */
export function addMachineCommands(program: Command, format: FileFormat<string>): void {
  const name = program.name();
  program
    .command("certs")
    .description("Create a certificate authority, and a certificate for each machine.")
    .requiredOption("--config <file>", "the cluster file, such as cluster.toml")
    .option("--out <directory>", "output directory (default: `certificates` in the cluster file)")
    .addHelpText(
      "after",
      `
Examples:
  ${name} certs --config cluster.toml
  scp certificates/10.0.0.1/* 10.0.0.1:/etc/${name}/certificates/

Keep the directory: running the command again creates missing certificates and renews
those that expire soon. Do not copy authority.key to the machines, or commit it.`,
    )
    .action(({ config, out }: { readonly config: string; readonly out?: string }) =>
      writeCertificates(config, format, out),
    );
  program
    .command("token")
    .description("Generate an API token and print its cluster.toml entry.")
    .argument("<name>", "the token's owner, as shown in the log")
    .addOption(
      new Option(
        "--role <role>",
        "read: only reads; write: also client writes; admin: also nodes and settings",
      )
        .choices(ROLES)
        .default("write"),
    )
    .action((owner: string, { role }: { readonly role: Role }) => printToken(owner, role));
}

/** @throws {ClusterError} `invalid-option` if the file is invalid or no directory is given. */
async function writeCertificates(
  config: string,
  format: FileFormat<string>,
  out?: string,
): Promise<void> {
  const { makeCertificates } = await import("../../nodes/machines/certificates.ts");
  const { readClusterFile } = await import("../../nodes/machines/cluster-file.ts");
  const { cluster, places, certificates } = await readClusterFile(config, format);
  const directory = out ?? certificates;
  if (directory === undefined) {
    const message = `${config} has no "certificates" directory; set it there, or pass --out`;
    throw new ClusterError("invalid-option", message);
  }
  const machines: Record<string, string[]> = {};
  for (const [name, { host }] of Object.values(places).flatMap((kind) => Object.entries(kind))) {
    (machines[host] ??= []).push(name);
  }
  const issued = await makeCertificates({ cluster, directory, machines });
  for (const { directory: path, host, isNew } of issued) {
    const state = isNew ? "created" : "still valid";
    process.stdout.write(`${path}: ${state}, for ${machines[host]?.join(", ")}\n`);
  }
}

/** Prints the token to stderr, so that stdout can be appended to the cluster file. */
async function printToken(owner: string, role: Role): Promise<void> {
  if (!/^[ !#-[\]-~]{1,64}$/.test(owner)) {
    const rule = "1 to 64 printable ASCII characters, without double quotes or backslashes";
    throw new ClusterError("invalid-option", `the name must have ${rule}, not ${asJson(owner)}`);
  }
  const { generateToken } = await import("../../nodes/machines/access.ts");
  const { token, known } = generateToken(owner, role);
  process.stderr.write(`Token for ${owner} (save it now; it cannot be shown again):\n${token}\n`);
  const { sha256 } = known;
  process.stdout.write(`\n[[tokens]]\nname = "${owner}"\nrole = "${role}"\nsha256 = "${sha256}"\n`);
}
