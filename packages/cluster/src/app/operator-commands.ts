/** The commands that need the standard gateway of a declared cluster. */
import type { DeadLetterResult, RetryOptions } from "@quorate/message-queue";
import { formatLetter, type LetterFilter } from "@quorate/message-queue/internal";
import { printable } from "@quorate/runtime/command-line/internal";
import { ADMIN_PATH } from "../gateway/http/service-protocol.ts";
import {
  asJson,
  askGateway,
  type Command,
  type GatewayCall,
  gatewayCommand,
  type GatewayOptions,
  show,
  wholeNumber,
} from "../gateway/commands/index.ts";
import type { FileFormat } from "../nodes/machines/cluster-file-schema.ts";
import { invalid } from "./cluster-plan.ts";
import type { LetterList } from "../gateway/administration/job-routes.ts";
import type { ShownEntry } from "./store-routes.ts";

type Flags = GatewayOptions & { readonly json?: true };
type RestartFlags = Flags & { readonly wait?: number; readonly allowDowntime?: true };
type JobFlags = Flags &
  LetterFilter &
  RetryOptions & { readonly limit?: number; readonly all?: true };

/** The gateway limits the wait for each instance. Ctrl-C ends the command, but not the restart. */
const RESTART_TIMEOUT_MS = 24 * 3_600_000;
/** Longer than the timeouts of the three store operations that `store reclaim` needs. */
const RECLAIM_TIMEOUT_MS = 30_000;
/** The gateway limits each of its calls to the queue, but their number grows with the letters. */
const DEAD_LETTERS_TIMEOUT_MS = 3_600_000;

/**
 * Adds `restart`, `store` and `jobs`. Each service or process is also a command, and one with such
 * a name takes precedence.
 */
export function addOperatorCommands(program: Command, given: FileFormat<string>): void {
  // These routes are always under `ADMIN_PATH`, even if the other admin routes are not.
  const format = { ...given, adminPath: ADMIN_PATH };
  const isFree = (name: string): boolean => program.commands.every((each) => each.name() !== name);
  if (isFree("restart")) addRestart(program, format);
  if (isFree("store")) addStore(program, format);
  if (isFree("jobs")) addJobs(program, format);
}

function addRestart(program: Command, format: FileFormat<string>): void {
  gatewayCommand(program, "restart")
    .description("Restart a service or background process, one instance at a time.")
    .argument("<name>", "its name in the declaration")
    .option("--wait <seconds>", "time for each instance to come back (default: 60)", wholeNumber(1))
    .option("--allow-downtime", "also restart the only healthy instance of a service in place")
    .option("--json", "print the result as one JSON object")
    .action(async (name: string, { json, wait, allowDowntime, ...gateway }: RestartFlags) => {
      type Result = { readonly restarted: readonly string[]; readonly warnings?: string[] };
      const path = `/processes/${encodeURIComponent(name)}/restart`;
      const body = { waitSeconds: wait, allowDowntime };
      const call = { method: "POST", body, timeoutMs: RESTART_TIMEOUT_MS, namesResource: true };
      const result = await askGateway<Result>(gateway, format, path, "restarted", call);
      show(json, result, ({ restarted }) => `restarted ${restarted.join(", ") || "no instance"}`);
      for (const text of result.warnings ?? [])
        process.stderr.write(`warning: ${printable(text)}\n`);
    });
}

function addStore(program: Command, format: FileFormat<string>): void {
  const parent = program.command("store").description("Read or write a key, or free space.");
  const command = (name: string, description: string): Command =>
    gatewayCommand(parent, name)
      .description(description)
      .argument("<store>", "the store's name")
      .option("--json", "print the result as one JSON object");
  const pathOf = (store: string, key?: string): string =>
    `/stores/${encodeURIComponent(store)}/` +
    (key === undefined ? "reclaim" : `key?key=${encodeURIComponent(key)}`);
  const ask = <T>(flags: Flags, path: string, field: keyof T & string, call?: GatewayCall) =>
    askGateway<T>(flags, format, path, field, { ...call, namesResource: true });
  type Written = { readonly revision: number };

  command("get", "Print a key's value, with control characters escaped.")
    .argument("<key>")
    .action(async (store: string, key: string, flags: Flags) => {
      const entry = await ask<ShownEntry>(flags, pathOf(store, key), "modRevision");
      const text = printable(entry.value ?? `not UTF-8; in base64: ${entry.base64}`);
      process.stdout.write(`${flags.json ? asJson(entry) : text}\n`);
    });
  command("put", "Set a key's value.")
    .argument("<key>")
    .argument("<value>", "the value, as text")
    .action(async (store: string, key: string, value: string, flags: Flags) => {
      const call = { method: "PUT", body: { value } };
      const result = await ask<Written>(flags, pathOf(store, key), "revision", call);
      show(flags.json, result, ({ revision }) => `written at revision ${revision}`);
    });
  command("delete", "Delete a key.")
    .argument("<key>")
    .action(async (store: string, key: string, flags: Flags) => {
      type Deleted = { readonly deleted: number };
      const result = await ask<Deleted>(flags, pathOf(store, key), "deleted", { method: "DELETE" });
      show(flags.json, result, ({ deleted }) => (deleted ? "deleted" : "the key does not exist"));
    });
  command("reclaim", "Discard a store's history, and let a full store accept writes again.").action(
    async (store: string, flags: Flags) => {
      const call = { method: "POST", timeoutMs: RECLAIM_TIMEOUT_MS };
      const result = await ask<Written>(flags, pathOf(store), "revision", call);
      show(
        flags.json,
        result,
        ({ revision }) => `discarded the history before revision ${revision}`,
      );
    },
  );
}

function addJobs(program: Command, format: FileFormat<string>): void {
  const parent = program
    .command("jobs")
    .description("List, retry and discard the queue's failed jobs.")
    .command("dead")
    .description("List, retry and discard jobs that have used all their attempts.");
  const command = (name: string, description: string): Command =>
    gatewayCommand(parent, name)
      .description(description)
      .argument("<topic>", "the topic of the jobs")
      .option("--group <group>", "only the jobs that failed in this group")
      .option("--dead-letters <topic>", "the dead-letter topic (default: those that status counts)")
      .option("--json", "print the result as one JSON object");
  const limits = { timeoutMs: DEAD_LETTERS_TIMEOUT_MS, namesResource: true };

  command("list", "List the dead letters of a topic's jobs, with their errors.")
    .option("--limit <count>", "the maximum number of letters (default: 100)", wholeNumber(1))
    .action(async (topic: string, { group, deadLetters, limit, json, ...gateway }: JobFlags) => {
      const query = new URLSearchParams({ topic });
      for (const [name, value] of Object.entries({ group, deadLetters, limit }))
        if (value !== undefined) query.set(name, String(value));
      const path = `/jobs/dead?${query.toString()}`;
      const list = await askGateway<LetterList>(gateway, format, path, "letters", limits);
      process.stdout.write(json ? `${asJson(list)}\n` : formatLetters(list));
    });
  for (const [action, done, description] of [
    ["retry", "retried", "Run jobs again, in the group that failed."],
    ["discard", "discarded", "Remove dead letters from the list."],
  ] as const) {
    const resolve = command(action, description);
    if (action === "retry")
      resolve.option("--to-group <group>", "run the jobs in this group instead");
    resolve
      .argument("[ids...]", "IDs from `jobs dead list`")
      .option("--all", `${action} all dead letters instead of the given IDs`)
      .action(async (topic: string, ids: readonly string[], flags: JobFlags) => {
        const { group, deadLetters, toGroup, all, json } = flags;
        if (all ? ids.length > 0 : ids.length === 0)
          throw invalid("give either IDs from `jobs dead list` or --all");
        const body = { topic, group, deadLetters, toGroup, ids: all ? "all" : ids };
        const call = { ...limits, method: "POST", body };
        const path = `/jobs/dead/${action}`;
        const result = await askGateway<DeadLetterResult>(flags, format, path, "resolved", call);
        show(json, result, ({ resolved }) => `${resolved} ${done}`);
        const skipped = printable(result.skipped.join(" "));
        if (skipped) throw invalid(`not found or already resolved: ${skipped}`);
      });
  }
}

function formatLetters({ letters, hasMore, searched }: LetterList): string {
  if (letters.length === 0) return `no dead letters in ${printable(searched.join(", "))}\n`;
  const more = "there are more: raise --limit, or retry or discard these first\n";
  return letters.map(formatLetter).join("") + (hasMore ? more : "");
}
