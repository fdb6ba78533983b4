import { ClusterError } from "@quorate/cluster";
import type { FileFormat } from "@quorate/cluster/app";
import {
  askGateway,
  type Command,
  gatewayCommand,
  type GatewayOptions,
  grouped,
  sendToGateway,
  show,
  tableOf,
  type FileList,
} from "@quorate/cluster/commands/internal";
import type { FileStatus, Health } from "@quorate/file-system";
import { createReadStream, createWriteStream } from "node:fs";
import { rename, rm, stat } from "node:fs/promises";
import { basename, join } from "node:path";
import { pipeline } from "node:stream/promises";

interface Options extends GatewayOptions {
  readonly json?: true;
  readonly overwrite?: true;
  readonly recursive?: true;
}

/** The timeout is a day, because files have no size limit. */
const TRANSFER = { timeoutMs: 24 * 3_600_000, namesResource: true };
const EXIT_MISSING_BLOCKS = 1;

/** Adds `fs ls`, `put`, `get`, `rm` and `health`. The gateways must have `fileRoutes`. */
export function addFileCommands(program: Command, format: FileFormat<string>): void {
  const fs = program.command("fs").description("List, write, read and remove the cluster's files.");
  const command = (usage: string, description: string): Command =>
    gatewayCommand(fs, usage).description(description);
  command("ls [path]", "List a directory.")
    .option("--json", "print one JSON array")
    .action(
      withFileErrors(async (path: string | undefined, options: Options) => {
        const all: FileStatus[] = [];
        for (let after: string | undefined = ""; after !== undefined;) {
          const page: FileList = await askGateway(
            options,
            format,
            `/files/list${queryOf(path ?? "/", { after })}`,
            "entries",
            TRANSFER,
          );
          all.push(...page.entries);
          after = page.next;
        }
        show(options.json, all, (entries) => entries.map(formatEntry).join("\n"));
      }),
    );
  command("put <file> <path>", "Upload a file. It becomes visible once it is complete.")
    .option("--overwrite", "replace an existing file")
    .action(
      withFileErrors(async (file: string, path: string, options: Options) => {
        if ((await stat(file)).isDirectory())
          throw new Error(`${file} is a directory; upload its files one at a time`);
        const query = queryOf(path.endsWith("/") ? path + basename(file) : path, {
          overwrite: `${options.overwrite ?? false}`,
        });
        await askGateway<{ path: string }>(options, format, `/files${query}`, "path", {
          ...TRANSFER,
          method: "PUT",
          bytes: () => createReadStream(file),
        });
      }),
    );
  command("get <path> <file>", "Download a file. Use - for standard output.").action(
    withFileErrors(async (path: string, file: string, options: Options) => {
      const { response } = await sendToGateway(options, format, `/files${queryOf(path)}`, TRANSFER);
      const target = await stat(file).catch(() => undefined);
      if (file === "-") await pipeline(response, process.stdout);
      else if (target?.isDirectory()) await saveAtomically(response, join(file, basename(path)));
      else if (target && !target.isFile()) await pipeline(response, createWriteStream(file));
      else await saveAtomically(response, file);
    }),
  );
  command("rm <path>", "Remove a file or an empty directory.")
    .option("-r, --recursive", "remove a directory and its contents")
    .action(
      withFileErrors(async (path: string, options: Options) => {
        const query = queryOf(path, { recursive: `${options.recursive ?? false}` });
        await askGateway<{ path: string }>(options, format, `/files${query}`, "path", {
          ...TRANSFER,
          method: "DELETE",
        });
      }),
    );
  command("health", "Check block replication. Exits with 1 if a block has no replica.")
    .option("--json", "print one JSON object")
    .action(async (options: Options) => {
      const health = await askGateway<Health>(options, format, "/files/health", "blocks");
      show(options.json, health, formatHealth);
      if (health.missing > 0) process.exitCode = EXIT_MISSING_BLOCKS;
    });
}

function queryOf(path: string, more?: Readonly<Record<string, string>>): string {
  return `?${new URLSearchParams({ path, ...more }).toString()}`;
}

/** Writes to a temporary file first, so that a failed download leaves `file` unchanged. */
async function saveAtomically(bytes: AsyncIterable<Buffer>, file: string): Promise<void> {
  const unfinished = `${file}.${process.pid}.unfinished`;
  try {
    await pipeline(bytes, createWriteStream(unfinished));
    await rename(unfinished, file);
  } finally {
    await rm(unfinished, { force: true });
  }
}

/**
 * Wraps an action so that local and remote file errors are printed without a stack trace. A closed
 * output pipe, as in `fs get PATH - | head`, is not an error.
 */
function withFileErrors<Args extends unknown[]>(
  action: (...args: Args) => Promise<void>,
): typeof action {
  return (...args) =>
    action(...args).catch((cause: NodeJS.ErrnoException) => {
      if (cause.code !== "EPIPE")
        throw new ClusterError("invalid-option", cause.message, { cause });
    });
}

function formatEntry({ name, kind, length, modifiedAtMs }: FileStatus): string {
  const time = `${new Date(modifiedAtMs).toISOString().slice(0, 16).replace("T", " ")} UTC`;
  return `${(kind === "file" ? grouped(length) : "directory").padStart(15)}  ${time}  ${name}`;
}

function formatHealth({ blocks, missing, underReplicated, corrupt, nodes }: Health): string {
  const rows = nodes.map(({ name, isDead, isDraining, isFull, bytes }) => [
    name,
    isDead ? "not responding" : isDraining ? "draining" : isFull ? "full" : "up",
    grouped(bytes),
  ]);
  const counts = `blocks: ${grouped(blocks)}; missing ${missing}, under-replicated ${underReplicated}, with a corrupt replica ${corrupt}`;
  return `${tableOf(["node", "state", "bytes"], rows)}\n${counts}`;
}
