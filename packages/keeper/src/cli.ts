/**
 * The `quorate-keeper` command.
 *
 * @packageDocumentation
 * @internal
 */
import { paxosConsensus } from "@quorate/paxos/log";
import { raftConsensus } from "@quorate/raft";
import { serveProbes } from "@quorate/replication/member";
import { CleanupStack } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options";
import { formatAddress, isLoopback, parseAddress, type TlsOptions } from "@quorate/transport/tcp";
import { Command, InvalidArgumentError, Option } from "commander";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Keeper, startKeeper } from "./start-keeper.ts";

interface ServeFlags {
  readonly data: string;
  readonly port: number;
  readonly host: string;
  readonly listen?: string;
  readonly advertise?: string;
  readonly peers?: string[];
  readonly join?: string[];
  readonly learner?: true;
  readonly clusterName?: string;
  readonly consensus: "raft" | "paxos";
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly clientTls?: "server" | "mutual";
  readonly insecure?: true;
  readonly minSessionTimeoutMs?: number;
  readonly maxSessionTimeoutMs?: number;
  readonly probes?: string;
  readonly backups?: string;
  readonly restore?: string;
  readonly remove?: string;
}

const EXIT_FAILED = 2;
const POLL_MS = 100;
const PROBLEM_CHECK_MS = 2_000;

/** Runs the command in `argv`, which has the form of `process.argv`, and sets `process.exitCode`. */
export async function runCommandLine(argv: readonly string[]): Promise<void> {
  const program = new Command("quorate-keeper")
    .description("A coordination service for ZooKeeper's clients.")
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : EXIT_FAILED));
  const list = (text: string): string[] => text.split(",").map((each) => each.trim());
  program
    .command("serve")
    .description("Run a node until Ctrl-C.")
    .option("--data <directory>", "data directory", "keeper-data")
    .option("--port <port>", "port for ZooKeeper's clients", parseInteger, 2_181)
    .option("--host <host>", "address to listen on for clients", "127.0.0.1")
    .option("--listen <host:port>", "address for the other nodes of an ensemble")
    .option("--advertise <host:port>", "address at which they reach --listen")
    .option("--peers <list>", "addresses of all nodes, the same on each", list)
    .option("--join <list>", "addresses of members of an existing ensemble", list)
    .option("--learner", "join as a non-voting replica")
    .option("--cluster-name <name>", "nodes connect only if this matches")
    .addOption(
      new Option("--consensus <name>", "algorithm").choices(["raft", "paxos"]).default("raft"),
    )
    .option("--ca <file>", "TLS: the certificate authority of the nodes")
    .option("--cert <file>", "TLS: this node's certificate")
    .option("--key <file>", "TLS: this node's private key")
    .addOption(
      new Option("--client-tls <mode>", "use TLS for clients too").choices(["server", "mutual"]),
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
    .option("--probes <host:port>", "serve /alive, /caught-up and /metrics over HTTP")
    .option("--backups <directory>", "write a backup there on each SIGUSR2")
    .option("--restore <file>", "load a backup into an ensemble without znodes")
    .option("--remove <host:port>", "remove this member from the ensemble")
    .action(async (flags: ServeFlags) => {
      const cleanup = new CleanupStack();
      try {
        await serve(flags, cleanup);
      } finally {
        await cleanup.run();
      }
    });
  try {
    await program.parseAsync(argv);
  } catch (error) {
    console.error(`quorate-keeper: ${messageOf(error)}`);
    process.exitCode = EXIT_FAILED;
  }
}

/** Runs a node until a signal arrives, its disk fails or it is removed. */
async function serve(flags: ServeFlags, cleanup: CleanupStack): Promise<void> {
  const keeper = await start(flags);
  cleanup.add(() => keeper.stop());
  const ended = new Promise((resolve, reject) => {
    keeper.onError(reject);
    process.once("SIGINT", resolve).once("SIGTERM", resolve);
  });
  const { probes, backups } = flags;
  if (probes) cleanup.add(await serveProbes(keeper, parseAddress(probes)));
  process.on("SIGUSR2", () => void backUp(keeper, backups));
  cleanup.add(reportProblems(keeper));
  const { restore, remove } = flags;
  if (restore || remove) await Promise.race([ended, prepare(keeper, restore, remove)]);
  console.log(
    `ZooKeeper's clients connect to ${keeper.clientAddress}; data is stored in ${flags.data}`,
  );
  await ended;
}

/** Carries out `--restore` and `--remove`, once the other nodes are running. */
async function prepare(
  keeper: Keeper,
  backup: string | undefined,
  member: string | undefined,
): Promise<void> {
  const removed = member && formatAddress(parseAddress(member));
  while (!keeper.health().isCaughtUp) await sleep(POLL_MS, undefined, { ref: false });
  if (backup) await keeper.restore(backup);
  // The flag may still be set at later starts.
  const { voters, learners } = keeper.members();
  if (removed && [...voters, ...learners].includes(removed)) await keeper.remove(removed);
}

function start(flags: ServeFlags): Promise<Keeper> {
  const { port, host, listen, advertise, peers, clusterName, insecure } = flags;
  const { ca, cert, key } = readCertificates(flags);
  const tls: TlsOptions | undefined = listen && ca && cert && key ? { ca, cert, key } : undefined;
  if (listen && !isLoopback(parseAddress(listen).host) && !tls && !insecure)
    throw new Error(`listening on ${listen} requires --ca, --cert and --key, or --insecure`);
  if (!isLoopback(host) && !flags.clientTls && !insecure)
    throw new Error(`serving clients on ${host} requires --client-tls or --insecure`);
  return startKeeper({
    directory: flags.data,
    port,
    host,
    listen,
    advertise,
    peers,
    join: flags.join,
    voting: flags.learner && false,
    clusterName,
    consensus: flags.consensus === "paxos" ? paxosConsensus : raftConsensus,
    tls,
    clientTls: flags.clientTls && { ca, cert, key, requestCert: flags.clientTls === "mutual" },
    insecure,
    minSessionTimeoutMs: flags.minSessionTimeoutMs,
    maxSessionTimeoutMs: flags.maxSessionTimeoutMs,
    onClientError: ({ message }) => console.error(`closed a client's connection: ${message}`),
  });
}

function readCertificates({
  ca,
  cert,
  key,
  listen,
  clientTls,
}: ServeFlags): Record<string, Buffer | undefined> {
  if (!ca && !cert && !key && !clientTls) return {};
  if (!listen && !clientTls) throw new Error("certificates need --listen or --client-tls");
  if (!cert || !key) throw new Error("TLS needs --cert and --key");
  if (!ca && (listen || clientTls === "mutual")) throw new Error("mutual TLS needs --ca");
  return {
    ca: ca ? readFileSync(ca) : undefined,
    cert: readFileSync(cert),
    key: readFileSync(key),
  };
}

async function backUp(keeper: Keeper, directory: string | undefined): Promise<void> {
  if (!directory) return console.error("no backup was made, because --backups is not set");
  const path = join(directory, `keeper-${new Date().toISOString().replaceAll(":", "-")}.backup`);
  try {
    mkdirSync(directory, { recursive: true });
    await keeper.backup(path);
    console.log(`backed up to ${path}`);
  } catch (error) {
    console.error(`the backup failed: ${messageOf(error)}`);
  }
}

/** Prints the node's problems when they appear. Returns a function that stops doing so. */
function reportProblems(keeper: Keeper): () => void {
  let hadProblems = false;
  const timer = setInterval(() => {
    const problems = keeper.explain();
    if (problems.length > 0 && !hadProblems) console.error(problems.join("\n"));
    if (problems.length === 0 && hadProblems) console.error("the node is healthy again");
    hadProblems = problems.length > 0;
  }, PROBLEM_CHECK_MS);
  return () => clearInterval(timer);
}

function parseInteger(text: string): number {
  if (/^\d{1,10}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("Expected a non-negative integer.");
}
