import { printable } from "@quorate/runtime/command-line/internal";
import type { Command } from "commander";
import { ClusterError } from "../../cluster-error.ts";
import type { FileFormat } from "../../nodes/machines/cluster-file.ts";
import type { RotatedKeys } from "../../nodes/node-keys.ts";
import { askGateway, gatewayCommand, type GatewayOptions } from "./ask-gateway.ts";
import { show, tableOf } from "./terminal.ts";

/** Longer than the gateway's timeout for the slowest node. */
const ROTATE_TIMEOUT_MS = 600_000;

/** Adds `keys create` and `keys rotate`. */
export function addKeyCommands(program: Command, format: FileFormat<string>): void {
  const name = program.name();
  const keys = program
    .command("keys")
    .description("Create and rotate the keys that encrypt a cluster's files.")
    .addHelpText(
      "after",
      `
Examples:
  ${name} keys create keys   create the first key in ./keys; start the cluster with that directory
  ${name} keys create keys   later, add a newer key
  ${name} keys rotate        switch the running nodes to it, and list the keys that can be removed

On several machines, create a key on each one before "rotate". The keys may differ.
A file cannot be recovered without its key. Back up the key directory separately from the data.`,
    );
  keys
    .command("create")
    .description("Generate a key that becomes the newest one in a key directory.")
    .argument("<directory>", "the key directory; if missing, it is created for your user only")
    .action(async (directory: string) => {
      const { createKey } = await import("@quorate/encryption");
      const { FileSystemError } = await import("@quorate/runtime");
      try {
        process.stdout.write(`${await createKey(directory)}\n`);
      } catch (cause) {
        if (!(cause instanceof FileSystemError)) throw cause;
        throw new ClusterError("invalid-option", cause.message, { cause });
      }
    });
  gatewayCommand(keys, "rotate")
    .description("Switch every node to its newest key, and list the keys that can be removed.")
    .option("--json", "print the result as one JSON object")
    .action(async ({ json, ...gateway }: GatewayOptions & { readonly json?: true }) => {
      const call = { method: "POST", timeoutMs: ROTATE_TIMEOUT_MS };
      const path = "/keys/rotate";
      const result = await askGateway<RotatedKeys>(gateway, format, path, "unneeded", call);
      show(json, result, formatRotation);
      if (result.missing.length === 0) return;
      const reasons = result.missing.map(({ id, reason }) => `${id} was not rotated: ${reason}`);
      const remedy = "keep all keys, and repeat this command after fixing the cause";
      throw new ClusterError("not-ready", `${printable(reasons.join("; "))}; ${remedy}`);
    });
}

function formatRotation({ nodes, missing, unneeded }: RotatedKeys): string {
  const rows = nodes.map(({ id, current, files }) => [id, current, String(files)]);
  const table = nodes.length > 0 ? [tableOf(["node", "current key", "files rotated"], rows)] : [];
  if (missing.length > 0) return table.join("\n");
  const advice =
    unneeded.length > 0
      ? [
          "No node needs these keys any more.",
          "They may be removed, unless there are backups that need them:",
          ...unneeded.map((id) => `  ${printable(id)}.pem`),
        ]
      : ["Every key is still in use."];
  return [...table, ...advice].join("\n");
}
