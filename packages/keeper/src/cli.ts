/**
 * The `quorate-keeper` command.
 *
 * @packageDocumentation
 */
import { paxosConsensus } from "@quorate/paxos/log";
import { raftConsensus } from "@quorate/raft";
import { printError, runProgram } from "@quorate/runtime/command-line/internal";
import { zabConsensus } from "@quorate/zab";
import {
  addMemberFlags,
  type MemberFlags,
  memberOptionsOf,
  serveProbes,
} from "@quorate/replication/member/internal";
import { CleanupStack } from "@quorate/runtime/internal";
import { systemFileSystem, systemRandom } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import { formatAddress, parseAddress, type TlsOptions } from "@quorate/transport/tcp";
import { isLoopback } from "@quorate/transport/tcp/internal";
import { Command, InvalidArgumentError, Option } from "commander";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { requestBackup, serveBackups } from "./backup-endpoint.ts";
import { backUp, backUpToDirectory } from "./backups.ts";
import { describePaths } from "./keeper-error.ts";
import type { KeeperClient, SessionExpiry } from "./server/clients.ts";
import { type Keeper, type LaunchedKeeper, launchKeeper } from "./start-keeper.ts";

const ALGORITHMS = { raft: raftConsensus, paxos: paxosConsensus, zab: zabConsensus };

interface ServeFlags extends MemberFlags<string> {
  readonly data: string;
  readonly port: number;
  readonly host: string;
  readonly advertise?: string;
  readonly clusterName?: string;
  readonly consensus: keyof typeof ALGORITHMS;
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly clientTls?: "server" | "mutual";
  readonly clientCa?: string;
  readonly insecure?: true;
  readonly minSessionTimeoutMs?: number;
  readonly maxSessionTimeoutMs?: number;
  readonly maxRequestBytes?: number;
  readonly backups?: string;
  readonly restore?: string;
  readonly remove?: string;
}

const DEFAULT_DATA = "keeper-data";
const POLL_MS = 100;
const PROBLEM_CHECK_MS = 2_000;

/** Runs the command in `argv`, which has the form of `process.argv`, and sets `process.exitCode`. */
export async function runCommandLine(argv: readonly string[]): Promise<void> {
  const program = new Command("quorate-keeper").description(
    "A coordination service for ZooKeeper's clients.",
  );
  const serveCommand = program
    .command("serve")
    .description("Run a node until Ctrl-C.")
    .option("--data <directory>", "data directory", DEFAULT_DATA)
    .option("--port <port>", "port for ZooKeeper's clients", parseInteger, 2_181)
    .option("--host <host>", "address to listen on for clients", "127.0.0.1");
  addMemberFlags(serveCommand, (text) => text, parseInteger);
  serveCommand
    .addOption(
      new Option("--advertise <host:port>", "the same as --advertise-node").conflicts(
        "advertiseNode",
      ),
    )
    .option("--cluster-name <name>", "nodes connect only if this matches")
    .addOption(
      new Option("--consensus <name>", "algorithm")
        .choices(Object.keys(ALGORITHMS))
        .default("raft"),
    )
    .option("--ca <file>", "TLS: the certificate authority of the nodes")
    .option("--cert <file>", "TLS: this node's certificate")
    .option("--key <file>", "TLS: this node's private key")
    .addOption(
      new Option("--client-tls <mode>", "use TLS for clients too").choices(["server", "mutual"]),
    )
    .option(
      "--client-ca <file>",
      "TLS: the certificate authority of the clients (default without --listen: --ca)",
    )
    .option("--insecure", "allow addresses other than loopback without TLS")
    .option(
      "--min-session-timeout-ms <ms>",
      "shortest session timeout (default: 1000)",
      parseInteger,
    )
    .option(
      "--max-session-timeout-ms <ms>",
      "longest session timeout (default: 60000)",
      parseInteger,
    )
    .option("--max-request-bytes <bytes>", "largest request (default: 1048575)", parseInteger)
    .option("--backups <directory>", "write a backup there on each SIGUSR2")
    .option("--restore <path>", "load a backup or ZooKeeper's data into a new ensemble, once")
    .option("--remove <host:port>", "remove this member from the ensemble")
    .action(async (flags: ServeFlags) => {
      const cleanup = new CleanupStack();
      try {
        await serve(flags, cleanup);
      } finally {
        await cleanup.run();
      }
    });
  program
    .command("backup <file>")
    .description("Back up the ensemble, through a node that runs on this machine.")
    .option("--data <directory>", "that node's data directory", DEFAULT_DATA)
    .action(async (file: string, { data }: { readonly data: string }) => {
      const env = { fileSystem: systemFileSystem, random: systemRandom };
      await backUp(() => requestBackup(data), file, env);
      console.log(`backed up to ${file}`);
    });
  await runProgram(program, argv);
}

/** Runs a node until a signal arrives, its disk fails or it is removed. */
async function serve(flags: ServeFlags, cleanup: CleanupStack): Promise<void> {
  const { keeper, ready, takeBackup } = await start(flags);
  cleanup.add(() => keeper.stop());
  const ended = new Promise<"ended">((resolve, reject) => {
    keeper.onError(reject);
    for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => resolve("ended"));
  });
  const { data, probes, backups, restore, remove } = flags;
  const prepared = Promise.race([ended, prepare(keeper, ready, restore, remove)]);
  prepared.catch(() => {}); // Awaited below.
  if (probes) cleanup.add(await serveProbes(keeper, parseAddress(probes)));
  process.on("SIGUSR2", () => void backUpTo(keeper, backups));
  try {
    cleanup.add(await serveBackups(data, takeBackup));
  } catch (error) {
    printError(`\`quorate-keeper backup\` cannot reach this node: ${messageOf(error)}`);
  }
  cleanup.add(reportProblems(keeper));
  if ((await prepared) === "ended") return;
  console.log(`ZooKeeper's clients connect to ${keeper.clientAddress}; data is stored in ${data}`);
  await ended;
}

/** Waits for `--restore`, and carries out `--remove`. Both flags may still be set at later starts. */
async function prepare(
  keeper: Keeper,
  ready: Promise<boolean>,
  source: string | undefined,
  member: string | undefined,
): Promise<void> {
  if (await ready) console.log(`restored ${source}`);
  else if (source) console.log(`${source} is not read, because the ensemble has been restored`);
  if (!member) return;
  const removed = formatAddress(parseAddress(member));
  while (!keeper.health().isCaughtUp) await sleep(POLL_MS, undefined, { ref: false });
  const { voters, learners } = keeper.members();
  if ([...voters, ...learners].includes(removed)) await keeper.remove(removed);
}

function start(flags: ServeFlags): Promise<LaunchedKeeper> {
  const { port, host, listen, clusterName, insecure } = flags;
  const { ca, cert, key, clientCa = ca } = readCertificates(flags);
  const tls: TlsOptions | undefined = listen && ca && cert && key ? { ca, cert, key } : undefined;
  if (listen && !isLoopback(parseAddress(listen).host) && !tls && !insecure)
    throw new Error(`listening on ${listen} requires --ca, --cert and --key, or --insecure`);
  if (!isLoopback(host) && !flags.clientTls && !insecure)
    throw new Error(`serving clients on ${host} requires --client-tls or --insecure`);
  return launchKeeper({
    ...memberOptionsOf(flags),
    advertise: flags.advertiseNode ?? flags.advertise,
    directory: flags.data,
    port,
    host,
    clusterName,
    consensus: ALGORITHMS[flags.consensus],
    tls,
    clientTls: flags.clientTls && {
      ca: clientCa,
      cert,
      key,
      requestCert: flags.clientTls === "mutual",
    },
    insecure,
    minSessionTimeoutMs: flags.minSessionTimeoutMs,
    maxSessionTimeoutMs: flags.maxSessionTimeoutMs,
    maxRequestBytes: flags.maxRequestBytes,
    // An empty value comes from an unset variable in a service definition.
    restore: flags.restore || undefined,
    onClientError: ({ message }, client) =>
      printError(`closed a client's connection: ${message}${describeClient(client)}`),
    onSessionExpired: (expiry) => printError(describeExpiry(expiry)),
  });
}

function describeClient({ session, address }: Partial<KeeperClient> = {}): string {
  const known = [session && `session ${session}`, address && `client ${address}`].filter(Boolean);
  return known.length > 0 ? ` (${known.join(", ")})` : "";
}

function describeExpiry(expiry: SessionExpiry): string {
  const { timeoutMs, ephemerals } = expiry;
  const paths = describePaths(ephemerals);
  const deleted = paths && `; deleted ${paths}`;
  return `a session expired after ${timeoutMs} ms of silence${describeClient(expiry)}${deleted}`;
}

function readCertificates({
  ca,
  cert,
  key,
  listen,
  clientTls,
  clientCa,
}: ServeFlags): Record<string, Buffer | undefined> {
  if (clientCa && clientTls !== "mutual") throw new Error("--client-ca needs --client-tls mutual");
  if (!ca && !cert && !key && !clientTls) return {};
  if (!listen && !clientTls) throw new Error("certificates need --listen or --client-tls");
  if (!cert || !key) throw new Error("TLS needs --cert and --key");
  if (!ca && (listen || (clientTls === "mutual" && !clientCa)))
    throw new Error("mutual TLS needs --ca");
  if (listen && clientTls === "mutual" && !clientCa)
    throw new Error(
      "--client-tls mutual with --listen needs --client-ca. Use another authority than --ca, whose certificates can act as a node and bypass all ACLs",
    );
  return {
    ca: ca ? readFileSync(ca) : undefined,
    clientCa: clientCa ? readFileSync(clientCa) : undefined,
    cert: readFileSync(cert),
    key: readFileSync(key),
  };
}

async function backUpTo(keeper: Keeper, directory: string | undefined): Promise<void> {
  if (!directory) return printError("no backup was made, because --backups is not set");
  try {
    const path = await backUpToDirectory(keeper, directory, systemFileSystem, new Date());
    console.log(`backed up to ${path}`);
  } catch (error) {
    printError(`the backup failed: ${messageOf(error)}`);
  }
}

/** Prints the node's problems when they appear. Returns a function that stops doing so. */
function reportProblems(keeper: Keeper): () => void {
  let hadProblems = false;
  const timer = setInterval(() => {
    const problems = keeper.explain();
    if (problems.length > 0 && !hadProblems) problems.forEach(printError);
    if (problems.length === 0 && hadProblems) printError("the node is healthy again");
    hadProblems = problems.length > 0;
  }, PROBLEM_CHECK_MS);
  return () => clearInterval(timer);
}

function parseInteger(text: string): number {
  if (/^\d{1,10}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("Expected a non-negative integer.");
}
