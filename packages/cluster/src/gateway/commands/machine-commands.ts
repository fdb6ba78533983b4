import { type Command, Option } from "commander";
import { type Role, ROLES } from "../../nodes/machines/access.ts";
import { ClusterError } from "../../cluster-error.ts";
import type { FileFormat } from "../../nodes/machines/cluster-file.ts";
import type { OwnOptions } from "../../nodes/machines/own-process.ts";

/**
 * `node --config FILE` …: what runs on each machine of a cluster, under systemd or in a container.
 *
 * @param processes each command, and what its help says of it
 */
export function addProcesses<Name extends string>(
  program: Command,
  processes: Readonly<Record<Name, string>>,
  run: (name: Name, options: OwnOptions) => Promise<void>,
): void {
  for (const [name, description] of Object.entries<string>(processes)) {
    program
      .command(name)
      .description(description)
      .requiredOption("--config <file>", "the file of the cluster, such as cluster.toml")
      .option("--id <name>", "by the file; else the one whose address this machine has")
      .action((options: OwnOptions) => run(name as Name, options));
  }
}

/** `certs` and `token`: what a cluster on several machines needs before it starts. */
export function addMachineCommands(program: Command, format: FileFormat<string>): void {
  const name = program.name();
  program
    .command("certs")
    .description("Make an authority, and a certificate for each machine of a cluster.")
    .requiredOption("--config <file>", "the file of the cluster, such as cluster.toml")
    .option("--out <folder>", "where they are kept (default: the folder that the file names)")
    .addHelpText(
      "after",
      `
Examples:
  ${name} certs --config cluster.toml
  scp certificates/10.0.0.1/* 10.0.0.1:/etc/${name}/certificates/

Keep the folder: a second call makes what is missing or ends soon. Its authority.key belongs
on none of the machines.`,
    )
    .action(({ config, out }: { readonly config: string; readonly out?: string }) =>
      writeCertificates(config, format, out),
    );
  program
    .command("token")
    .description(
      "Draw a token for the gateway, and print what the cluster's file has to say of it.",
    )
    .argument("<name>", "whose it is, for the log")
    .addOption(
      new Option(
        "--role <role>",
        "read; write: what clients write, too; admin: nodes and settings, too",
      )
        .choices(ROLES)
        .default("write"),
    )
    .action((owner: string, { role }: { readonly role: Role }) => printToken(owner, role));
}

/** @throws {ClusterError} `invalid-option`. */
async function writeCertificates(
  config: string,
  format: FileFormat<string>,
  out?: string,
): Promise<void> {
  const { makeCertificates, readClusterFile } = await import("../../nodes/machines/index.ts");
  const { cluster, places, certificates } = await readClusterFile(config, format);
  const folder = out ?? certificates;
  if (folder === undefined) {
    const message = `${config} has no certificates: say there, or with --out, where to keep them`;
    throw new ClusterError("invalid-option", message);
  }
  const machines: Record<string, string[]> = {};
  for (const [name, { host }] of Object.values(places).flatMap((kind) => Object.entries(kind))) {
    (machines[host] ??= []).push(name);
  }
  for (const made of await makeCertificates({ cluster, folder, machines })) {
    const state = made.isNew ? "made" : "still right";
    process.stdout.write(`${made.folder}: ${state}, for ${machines[made.host]!.join(", ")}\n`);
  }
}

/** The token goes to standard error, so that the lines can be appended to a file. */
async function printToken(owner: string, role: Role): Promise<void> {
  if (!/^[ !#-[\]-~]{1,64}$/.test(owner)) {
    throw new ClusterError("invalid-option", "a name has 1 to 64 printable characters, no quotes");
  }
  const { drawToken } = await import("../../nodes/machines/access.ts");
  const { token, known } = drawToken(owner, role);
  process.stderr.write(`The token of ${owner}, which nobody can show again:\n${token}\n`);
  const { sha256 } = known;
  process.stdout.write(`\n[[tokens]]\nname = "${owner}"\nrole = "${role}"\nsha256 = "${sha256}"\n`);
}
