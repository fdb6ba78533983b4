import type { FileStatus, Health } from "@quorate/file-system";
import type { Command } from "commander";
import { createReadStream, createWriteStream } from "node:fs";
import { rename, rm, stat } from "node:fs/promises";
import { basename, join } from "node:path";
import { pipeline } from "node:stream/promises";
import type { FileList } from "../administration/file-routes.ts";
import { ClusterError } from "../../cluster-error.ts";
import type { FileFormat } from "../../nodes/machines/cluster-file.ts";
import { askGateway, gatewayCommand, type GatewayOptions, sendToGateway } from "./ask-gateway.ts";
import { grouped, show, tableOf } from "./terminal.ts";

interface Options extends GatewayOptions {
  readonly json?: true;
  readonly overwrite?: true;
  readonly recursive?: true;
}

/** A file may be of any size. */
const TRANSFER = { timeoutMs: 24 * 3_600_000, namesResource: true };
const EXIT_MISSING = 1;

/** `fs ls|put|get|rm|health`, for a cluster whose gateways have `fileRoutes`. */
export function addFileCommands(program: Command, format: FileFormat<string>): void {
  const fs = program.command("fs").description("List, write, read and remove the cluster's files.");
  const command = (usage: string, description: string): Command =>
    gatewayCommand(fs, usage).description(description);
  command("ls [path]", "Show what is in a folder.")
    .option("--json", "as one JSON array")
    .action(
      inWords(async (path: string | undefined, options: Options) => {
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
        show(options.json, all, (entries) => entries.map(lineOf).join("\n"));
      }),
    );
  command("put <file> <path>", "Store a file; it appears when all of it is there.")
    .option("--overwrite", "replace one that is there")
    .action(
      inWords(async (file: string, path: string, options: Options) => {
        if ((await stat(file)).isDirectory())
          throw new Error(`${file} is a folder: put its files one by one`);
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
  command("get <path> <file>", "Fetch a file; - is the standard output.").action(
    inWords(async (path: string, file: string, options: Options) => {
      const { response } = await sendToGateway(options, format, `/files${queryOf(path)}`, TRANSFER);
      const found = await stat(file).catch(() => undefined);
      if (file === "-") await pipeline(response, process.stdout);
      else if (found?.isDirectory()) await saveWhole(response, join(file, basename(path)));
      else if (found && !found.isFile()) await pipeline(response, createWriteStream(file));
      else await saveWhole(response, file);
    }),
  );
  command("rm <path>", "Remove a file, or an empty folder.")
    .option("-r, --recursive", "a folder with all that is in it")
    .action(
      inWords(async (path: string, options: Options) => {
        const query = queryOf(path, { recursive: `${options.recursive ?? false}` });
        await askGateway<{ path: string }>(options, format, `/files${query}`, "path", {
          ...TRANSFER,
          method: "DELETE",
        });
      }),
    );
  command("health", "Show whether all blocks have their copies; exits with 1 if one has none.")
    .option("--json", "as one JSON object")
    .action(async (options: Options) => {
      const health = await askGateway<Health>(options, format, "/files/health", "blocks");
      show(options.json, health, healthInWords);
      if (health.missing > 0) process.exitCode = EXIT_MISSING;
    });
}

function queryOf(path: string, more?: Readonly<Record<string, string>>): string {
  return `?${new URLSearchParams({ path, ...more }).toString()}`;
}

async function saveWhole(bytes: AsyncIterable<Buffer>, file: string): Promise<void> {
  const unfinished = `${file}.${process.pid}.unfinished`;
  try {
    await pipeline(bytes, createWriteStream(unfinished));
    await rename(unfinished, file);
  } finally {
    await rm(unfinished, { force: true });
  }
}

/** What is wrong with a file, here or there, needs no stack. */
function inWords<Args extends unknown[]>(action: (...args: Args) => Promise<void>): typeof action {
  return (...args) =>
    action(...args).catch((cause: NodeJS.ErrnoException) => {
      if (cause.code !== "EPIPE")
        throw new ClusterError("invalid-option", cause.message, { cause });
    });
}

function lineOf({ name, kind, length, modifiedAtMs }: FileStatus): string {
  const time = `${new Date(modifiedAtMs).toISOString().slice(0, 16).replace("T", " ")} UTC`;
  return `${(kind === "file" ? grouped(length) : "folder").padStart(15)}  ${time}  ${name}`;
}

function healthInWords({ blocks, missing, tooFew, corrupt, nodes }: Health): string {
  const rows = nodes.map(({ name, isDead, isDraining, isFull, bytes }) => [
    name,
    isDead ? "does not answer" : isDraining ? "is drained" : isFull ? "is full" : "up",
    grouped(bytes),
  ]);
  const counts = `blocks: ${grouped(blocks)}; missing ${missing}, with too few copies ${tooFew}, with a damaged one ${corrupt}`;
  return `${tableOf(["node", "state", "bytes"], rows)}\n${counts}`;
}
