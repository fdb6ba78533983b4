import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { networkInterfaces } from "node:os";
import type { TcpAddress, TcpTransportOptions } from "@quorate/transport/tcp";
import type { TlsFiles } from "./certificates.ts";
import { ClusterError } from "../../cluster-error.ts";
import type { ClusterFile, FileFormat, Place, ReachedBy } from "./cluster-file.ts";
import type { Log } from "../../supervisor/log.ts";
import { runSupervised, type SupervisedProgram } from "../../supervisor/supervised-program.ts";

/** Which process of a file is to run. */
export interface OwnOptions {
  /** The path of the file. */
  readonly config: string;
  /** Its name; without it, the one of its kind whose address this machine has. */
  readonly id?: string;
}

/** A process that runs by the file of its cluster. `nodes` is the kind that replicates the data. */
export interface OwnProcess<Kind extends string = "nodes"> {
  readonly id: string;
  readonly place: Place;
  readonly reachedBy: ReachedBy;
  readonly file: ClusterFile<Kind | "nodes">;
  /** Absent where the cluster is on one machine. */
  readonly tls: TlsFiles | undefined;
  readonly log: Log;
}

const EXIT_FAILED = 1;

/** @throws {ClusterError} `invalid-option`: the file, the name or the certificate is not right. */
export async function openOwn<Kind extends string>(
  kind: Kind,
  { config, id }: OwnOptions,
  format: FileFormat<Kind | "nodes">,
): Promise<OwnProcess<Kind>> {
  // Of the processes of one machine, which are told all they need, none loads this.
  const { readClusterFile } = await import("./cluster-file.ts");
  const { createLog } = await import("../../supervisor/log.ts");
  const { expiryWarning, readCertificates } = await import("./certificates.ts");
  const file = await readClusterFile(config, format);
  const name = await findOwn(kind, file.places[kind], id);
  const place = file.places[kind][name]!;
  const { certificates: folder, logLevel: level } = file;
  const tls = folder === undefined ? undefined : await readCertificates(folder, name, place.host);
  const log = createLog({ level, fields: { process: name } });
  const warning = tls && expiryWarning(tls, new Date());
  if (warning !== undefined) log.warn(warning);
  return { id: name, place, reachedBy: format.kinds[kind], file, tls, log };
}

/**
 * Where it listens: on its own address, unless the file has another for all.
 *
 * @internal
 */
export function listenAt({ file, place }: Pick<OwnProcess, "file" | "place">): TcpAddress {
  return { host: file.listen ?? place.host, port: place.port };
}

/**
 * Of its transport to the nodes, on which it also listens if others call it.
 *
 * @internal
 */
export function transportOptions(own: OwnProcess): TcpTransportOptions {
  const { id: nodeId, file, reachedBy, tls } = own;
  return {
    ...{ nodeId, clusterId: file.cluster, peers: file.places.nodes },
    ...(reachedBy === "peers" && { listen: listenAt(own) }),
    ...(tls && { tls }),
  };
}

/**
 * The life of such a process: `start` begins its work, and it ends by SIGTERM or Ctrl-C. All that it says is in its log,
 * also why it fails; then it exits with 1, and whoever supervises it starts it again.
 *
 * @param start is given a function that ends the process with an error
 */
export async function runOwn(
  { log }: Pick<OwnProcess, "log">,
  start: (fail: (error: Error) => never) => Promise<SupervisedProgram>,
): Promise<void> {
  const fail = (error: Error): never => {
    log.error(`it ends: ${error.message}`, { error });
    process.exit(EXIT_FAILED);
  };
  process.on("uncaughtException", fail);
  process.removeAllListeners("warning"); // which writes lines that are no JSON
  process.on("warning", (error) => log.warn(error.message, { error }));
  await runSupervised(async () => {
    const program = await start(fail).catch(fail);
    log.info("started");
    return program;
  });
}

/**
 * The name of the process that is to run on this machine: the one whose host is an address of it.
 *
 * @param kind of the processes, as the file has it
 * @param name if it is known: a machine may have several, or other addresses than it is told by
 * @throws {ClusterError} `invalid-option`: there is none, or more than one.
 * @internal
 */
export async function findOwn(
  kind: string,
  places: Readonly<Record<string, Place>>,
  name?: string,
): Promise<string> {
  const names = Object.keys(places);
  if (name !== undefined) {
    if (places[name]) return name;
    const message = `[${kind}] of the file has no ${name}; it has ${names.join(", ") || "nobody"}`;
    throw new ClusterError("invalid-option", message);
  }
  const own = Object.values(networkInterfaces()).flatMap((all) => all ?? []);
  const addresses = new Set(own.map(({ address }) => address));
  const here: string[] = [];
  for (const [each, { host }] of Object.entries(places)) {
    const found = isIP(host) ? [host] : await addressesOf(host);
    if (found.some((address) => addresses.has(address))) here.push(each);
  }
  if (here.length === 1) return here[0]!;
  const why =
    here.length > 1
      ? `${here.join(" and ")} are on this machine`
      : `none of [${kind}] is on this machine, which has ${[...addresses].join(", ")}`;
  throw new ClusterError("invalid-option", `${why}: say with --id which one to run`);
}

async function addressesOf(host: string): Promise<readonly string[]> {
  const found = await lookup(host, { all: true }).catch(() => []); // that of a machine that is gone
  return found.map(({ address }) => address);
}
