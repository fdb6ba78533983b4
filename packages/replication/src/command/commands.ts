/** The commands of `quorate-replicate`. */
import { systemFileSystem, systemRandom } from "@quorate/runtime";
import { printError, printLine, printRows } from "@quorate/runtime/command-line/internal";
import {
  createFile,
  ENCRYPTED_HEAD_BYTES,
  isEncryptedHead,
  readChunks,
} from "@quorate/runtime/internal";
import { canonicalAddress } from "../identity/member-address.ts";
import { SnapshotFile } from "../driver/snapshot/snapshot-file.ts";
import { type ClusterReport, MAX_LIMIT, OperatorError } from "../replicate/operator/protocol.ts";
import { callCluster } from "./call-cluster.ts";
import { integerFlag, usageError } from "./command-line.ts";
import { type Command, DEFAULT_LIMIT, EXIT, type Flags } from "./command.ts";
import { confirm } from "./confirm.ts";
import { formatPreview } from "./format-preview.ts";
import { chosenMoment } from "./moments.ts";
import { get, history, restoreTo } from "./state-commands.ts";

export const COMMANDS: Readonly<Record<string, Command>> = {
  status: {
    help: "Show the leader, and each member's role, version, build, lag and problems.",
    run: status,
  },
  get: {
    args: "[path]",
    help: "Print the state, or the part at a path such as rooms.lobby.posts[0].",
    flags: ["at", "before", "limit", "backup"],
    run: get,
  },
  history: {
    help: "List the calls that have changed the state, with what each has written.",
    flags: ["since", "until", "path", "action", "limit", "backup"],
    run: history,
  },
  "members remove": {
    args: "<address>",
    help: "Remove a member, whether or not it is running.",
    flags: ["force", "yes"],
    run: remove,
  },
  "members promote": { args: "<address>", help: "Make a learner a voter.", run: promote },
  "leader transfer": { args: "[address]", help: "Make another voter the leader.", run: transfer },
  "timers list": {
    help: "List the pending and the failed timers.",
    flags: ["failed", "prefix", "limit"],
    run: listTimers,
  },
  "timers rerun": {
    args: "[name]",
    help: "Make the failed timers of this name, or all, pending again.",
    flags: ["all", "prefix"],
    run: changeFailedTimers("rerun"),
  },
  "timers discard": {
    args: "[name]",
    help: "Delete the failed timers of this name, or all.",
    flags: ["all", "prefix", "yes"],
    run: changeFailedTimers("discard"),
  },
  "timers cancel": {
    args: "<name>",
    help: "Delete a pending timer.",
    flags: ["yes"],
    run: changeTimer("cancel"),
  },
  backup: {
    args: "<file>",
    help: "Write the state and its timers to a new file on this machine.",
    run: backup,
  },
  restore: {
    args: "[file]",
    help: "Return the state to an earlier moment, or load a backup into a new cluster.",
    flags: ["at", "before", "path", "empty", "yes"],
    run: restore,
  },
};

async function status(_: readonly string[], flags: Flags): Promise<number> {
  const report = await callCluster(flags, "status", {});
  const { clusterId, leader, isHealthy, stateVersion, members } = report;
  if (flags.json) await printLine(JSON.stringify(report));
  else {
    await printLine(
      `cluster ${clusterId ?? "(no ID yet)"}, state version ${stateVersion}, leader ${leader ?? "none"}: ${isHealthy ? "healthy" : "NOT healthy"}`,
    );
    const rows = members.map(({ address, role, state, version, build, lag }) => ({
      address,
      role,
      state,
      version: version ?? "?",
      build: build ?? "?",
      lag: lag ?? "?",
    }));
    await printRows(rows, {}, "no members");
    const mebibytes = (bytes: number): string => (bytes / 2 ** 20).toFixed(1);
    if (report.stateBytes && report.quotaBytes)
      await printLine(
        `state size: ${mebibytes(report.stateBytes)} of ${mebibytes(report.quotaBytes)} MiB`,
      );
    if (report.history) await printLine(describeHistory(report.history));
    for (const line of problemLines(report)) await printLine(line);
  }
  return isHealthy ? 0 : EXIT.negative;
}

function describeHistory({ sinceMs, backupLagMs }: NonNullable<ClusterReport["history"]>): string {
  const start =
    sinceMs === null ? "no state is stored yet" : `since ${new Date(sinceMs).toISOString()}`;
  const lag =
    backupLagMs === null ? "no backups" : `backups ${(backupLagMs / 1_000).toFixed(1)} s behind`;
  return `history: ${start}, ${lag}`;
}

/** Omits what each of the others says about a member that is down. */
function problemLines({ members }: ClusterReport): string[] {
  const down = members.filter(({ state }) => state === "down");
  const isRepetition = (problem: string): boolean =>
    down.some(({ address }) => problem.startsWith(`${address} `));
  return members.flatMap(({ address, state, problems }) =>
    problems
      .filter((problem) => state === "down" || !isRepetition(problem))
      .map((problem) => `${address}: ${problem}`),
  );
}

async function remove([given]: readonly string[], flags: Flags): Promise<void> {
  const address = canonicalAddress("the address", given!);
  await confirm(
    flags,
    (cluster) => `Remove ${address} from ${cluster}? Its directory cannot be used again.`,
  );
  await callCluster(flags, "remove", { address, force: flags.force ?? false });
  await printResult(flags, { removed: address }, `removed ${address}`);
}

async function promote([given]: readonly string[], flags: Flags): Promise<void> {
  const address = canonicalAddress("the address", given!);
  await callCluster(flags, "promote", { address });
  await printResult(flags, { promoted: address }, `${address} is a voter`);
}

async function transfer([given]: readonly string[], flags: Flags): Promise<void> {
  const address = given === undefined ? undefined : canonicalAddress("the address", given);
  const { leader = null } = await callCluster(flags, "transfer", { address });
  await printResult(flags, { leader }, `${leader ?? "another voter"} is the leader`);
}

async function listTimers(_: readonly string[], flags: Flags): Promise<void> {
  const limit = integerFlag(flags, "limit", DEFAULT_LIMIT, MAX_LIMIT);
  const report = await callCluster(flags, "timers", {
    prefix: flags.prefix ?? "",
    failed: flags.failed,
    limit,
  });
  if (flags.json) return printLine(JSON.stringify(report));
  const rows = report.timers.map(({ name, atMs, action, args, failure }) => ({
    name,
    due: new Date(atMs).toJSON() ?? atMs,
    action,
    arguments: formatPreview(args, Infinity),
    state: failure ? `failed: ${failure.error}` : "pending",
  }));
  await printRows(rows, {}, "no timers");
  if (rows.length < report.total)
    printError(
      `${report.total - rows.length} more are omitted. Pass --prefix, or a higher --limit.`,
    );
}

function changeFailedTimers(change: "rerun" | "discard"): Command["run"] {
  return async (args, flags) => {
    const { all = false, prefix } = flags;
    if (args.length > 0 && !all && prefix === undefined) return changeTimer(change)(args, flags);
    if (args.length > 0 || (!all && prefix === undefined))
      throw usageError(`timers ${change} takes a name, --prefix or --all`, `timers ${change}`);
    const selection = prefix ? ` whose name starts with ${JSON.stringify(prefix)}` : "";
    if (change === "discard")
      await confirm(flags, (cluster) => `Delete all failed timers${selection} of ${cluster}?`);
    const { names } = await callCluster(flags, "failedTimers", { change, prefix: prefix ?? "" });
    const effect = change === "rerun" ? "are pending again" : "were deleted";
    await printResult(flags, { names }, `the failed timers of ${names} names ${effect}`);
  };
}

function changeTimer(change: "rerun" | "discard" | "cancel"): Command["run"] {
  const kind = change === "cancel" ? "pending" : "failed";
  return async ([name = ""], flags) => {
    const timer = `${kind} timer ${JSON.stringify(name)}`;
    if (change !== "rerun")
      await confirm(
        flags,
        (cluster) => `Delete the ${timer} of ${cluster}? Its action will not run.`,
      );
    const { wasFound } = await callCluster(flags, "timer", { change, name });
    const hint = change === "cancel" ? "; to delete a failed timer, use `timers discard`" : "";
    if (!wasFound) throw new OperatorError("not-found", `the ${timer} was not found${hint}`);
    await printResult(
      flags,
      { [change]: name },
      change === "rerun" ? `the ${timer} is pending again` : `deleted the ${timer}`,
    );
  };
}

async function backup([path = ""]: readonly string[], flags: Flags): Promise<void> {
  let bytes = 0;
  // The file is created first, so that a wrong path costs the cluster nothing.
  await createFile(
    systemFileSystem,
    path,
    async (file) => {
      const download = async (
        chunks: AsyncIterable<Uint8Array>,
        sent: { bytes: number },
      ): Promise<void> => {
        bytes = 0;
        await file.truncate(0);
        for await (const chunk of chunks) {
          await file.write(chunk, bytes);
          bytes += chunk.length;
        }
        if (bytes !== sent.bytes)
          throw new OperatorError("unavailable", "the backup arrived incomplete");
      };
      await callCluster(flags, "backup", {}, { download });
      const head = new Uint8Array(ENCRYPTED_HEAD_BYTES);
      await file.read(head, 0);
      // Only the node has the key of an encrypted backup, and it has verified its own copy.
      if (!isEncryptedHead(head)) await (await SnapshotFile.open(path, file)).verify();
    },
    systemRandom,
  );
  await printResult(flags, { file: path, bytes }, `wrote ${bytes} bytes to ${path}`);
}

async function restore([path]: readonly string[], flags: Flags): Promise<void> {
  const moment = chosenMoment(flags, "restore");
  if ([path, flags.empty, moment].filter((given) => given !== undefined).length !== 1)
    throw usageError("restore takes one of --at, --before, a file and --empty", "restore");
  if (moment) return restoreTo(moment, flags);
  if (flags.path !== undefined) throw usageError("--path needs --at or --before", "restore");
  if (path === undefined) {
    await confirm(
      flags,
      (cluster) => `Start ${cluster} with an empty state, and not from a backup?`,
    );
    await callCluster(flags, "startEmpty", {});
    return printResult(flags, { restored: null }, "the cluster has started with an empty state");
  }
  const file = await systemFileSystem.open(path, { readOnly: true });
  try {
    await confirm(
      flags,
      (cluster) => `Restore ${path} into ${cluster}? A cluster accepts one restore.`,
    );
    await callCluster(flags, "restore", {}, { upload: () => readChunks(file) });
  } finally {
    await file.close();
  }
  await printResult(flags, { restored: path }, `restored ${path}`);
}

function printResult({ json }: Flags, result: object, text: string): Promise<void> {
  return printLine(json ? JSON.stringify(result) : text);
}
