import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { networkInterfaces } from "node:os";
import { messageOf } from "@quorate/runtime/options/internal";
import { isLoopback } from "@quorate/transport/tcp/internal";
import type { TcpAddress, TcpTransportOptions } from "@quorate/transport/tcp";
import { ClusterError } from "../../cluster-error.ts";
import type { Log } from "../../supervisor/log.ts";
import {
  failOnUncaught,
  runSupervised,
  type SupervisedProgram,
} from "../../supervisor/supervised-program.ts";
import type { TlsFiles } from "./certificates.ts";
import type { ClusterFile, FileFormat, Place, ReachedBy } from "./cluster-file.ts";

/** Selects the process of a cluster file to run. */
export interface MachineOptions {
  /** The path of the cluster file. */
  readonly config: string;
  /** The name of the process. @default the one of its kind that has an address of this machine */
  readonly id?: string;
}

/** The configuration of this process, read from the cluster file. `nodes` is the kind with data. */
export interface OwnProcess<Kind extends string = "nodes"> {
  readonly id: string;
  readonly place: Place;
  readonly reachedBy: ReachedBy;
  readonly file: ClusterFile<Kind | "nodes">;
  /** Undefined if the file names no certificates, which is allowed only on loopback. */
  readonly tls: TlsFiles | undefined;
  readonly log: Log;
}

/** Returns the IP addresses of a host, or none if it cannot be resolved. */
type Resolve = (host: string) => Promise<readonly string[]>;

const EXIT_FAILED = 1;

/**
 * Reads the cluster file, finds this process in it, and loads its certificate.
 *
 * @throws {ClusterError} `invalid-option` if the file, the name or the certificate is invalid, or
 *   if a node would listen where other machines cannot reach it.
 */
export async function openOwn<Kind extends string>(
  kind: Kind,
  { config, id }: MachineOptions,
  format: FileFormat<Kind | "nodes">,
): Promise<OwnProcess<Kind>> {
  // Loaded on demand, because the processes of a local cluster need none of these.
  const { readClusterFile } = await import("./cluster-file.ts");
  const { createLog } = await import("../../supervisor/log.ts");
  const { readCertificates, watchExpiry } = await import("./certificates.ts");
  const file = await readClusterFile(config, format);
  const name = await findOwn(kind, file.places[kind], id);
  const place = file.places[kind][name]!;
  const reachedBy = format.kinds[kind];
  const { certificates, logLevel: level } = file;
  const log = createLog({ level, fields: { process: name } });
  const unreachable = reachedBy === "nobody" ? undefined : await loopbackProblem(file, place);
  if (unreachable !== undefined) {
    // Every process connects to the nodes. Other kinds may have only local clients.
    if (kind === "nodes") throw new ClusterError("invalid-option", `${name}: ${unreachable}`);
    log.warn(unreachable);
  }
  const tls =
    certificates === undefined ? undefined : await readCertificates(certificates, name, place.host);
  if (tls) watchExpiry(tls, (warning) => log.warn(warning));
  return { id: name, place, reachedBy, file, tls, log };
}

/**
 * Describes the problem if a process's host name resolves to a loopback address although the
 * cluster has other machines. Debian and Ubuntu map a machine's own name to 127.0.1.1.
 */
export async function loopbackProblem(
  { listen, places }: Pick<ClusterFile, "listen" | "places">,
  { host }: Place,
  resolve: Resolve = resolveHost,
): Promise<string | undefined> {
  if (listen !== undefined || isIP(host) || isLoopback(host)) return undefined;
  // A server binds the first address of a name.
  const [address] = await resolve(host);
  if (address === undefined || !isLoopback(address)) return undefined;
  const hosts = Object.values(places).flatMap((all) => Object.values(all).map((at) => at.host));
  const others = await Promise.all([...new Set(hosts)].filter((at) => at !== host).map(resolve));
  const local = localAddresses();
  // A name that does not resolve yet, such as a container that is starting, is another machine.
  const isLocal = (addresses: readonly string[]): boolean =>
    addresses.some((each) => isLoopback(each) || local.includes(each));
  if (others.every(isLocal)) return undefined;
  return (
    `${host} resolves to the loopback address ${address} here, so other machines cannot connect. ` +
    `Set listen = "0.0.0.0" at the top of the cluster file, use IP addresses, or correct /etc/hosts`
  );
}

/** Returns the address to listen on: the file's `listen` if set, otherwise the process's own. */
export function listenAt({ file, place }: Pick<OwnProcess, "file" | "place">): TcpAddress {
  return { host: file.listen ?? place.host, port: place.port };
}

/** Returns the options for this process's transport. It listens only if peers connect to it. */
export function transportOptions(own: OwnProcess): TcpTransportOptions {
  const { id: nodeId, file, reachedBy, tls } = own;
  return {
    nodeId,
    clusterId: file.cluster,
    peers: file.places.nodes,
    ...(reachedBy === "peers" && { listen: listenAt(own) }),
    ...(tls && { tls }),
  };
}

/**
 * Runs a process of a cluster file until SIGTERM or Ctrl-C. Warnings and errors go to its log. A
 * failure exits with code 1, so that systemd or a container runtime restarts the process.
 *
 * @param start starts the work. Its argument exits the process with an error.
 */
export async function runOwn(
  { log }: Pick<OwnProcess, "log">,
  start: (fail: (error: Error) => never) => Promise<SupervisedProgram>,
): Promise<void> {
  const fail = (error: unknown): never => {
    log.error(`exiting: ${messageOf(error)}`, { error });
    process.exit(EXIT_FAILED);
  };
  failOnUncaught(fail);
  // The default listener writes lines that are not JSON.
  process.removeAllListeners("warning");
  process.on("warning", (error) => log.warn(error.message, { error }));
  await runSupervised(async () => {
    const program = await start(fail).catch(fail);
    log.info("started");
    return program;
  });
}

/**
 * Returns the name of the process to run: the one whose host is an address of this machine.
 *
 * @param kind the name of the table in the cluster file
 * @param name overrides the search, for a machine with several such processes or behind NAT
 * @throws {ClusterError} `invalid-option` unless exactly one process matches.
 */
export async function findOwn(
  kind: string,
  places: Readonly<Record<string, Place>>,
  name?: string,
  resolve: Resolve = resolveHost,
): Promise<string> {
  if (name !== undefined) {
    if (Object.hasOwn(places, name)) return name;
    const names = Object.keys(places).join(", ") || "no entries";
    throw new ClusterError(
      "invalid-option",
      `[${kind}] of the file has no ${name}; it has ${names}`,
    );
  }
  const resolved = await Promise.all(
    Object.entries(places).map(async ([id, { host }]) => ({ id, addresses: await resolve(host) })),
  );
  const matching = (test: (address: string) => boolean): string[] =>
    resolved.filter(({ addresses }) => addresses.some(test)).map(({ id }) => id);
  const local = localAddresses();
  const onInterfaces = matching((address) => local.includes(address));
  // 127.0.1.1 belongs to this machine, although no interface lists it.
  const matches = onInterfaces.length > 0 ? onInterfaces : matching(isLoopback);
  const [only, ...others] = matches;
  if (only !== undefined && others.length === 0) return only;
  const problem =
    only === undefined
      ? `none of [${kind}] is on this machine, whose addresses are ${local.join(", ")}`
      : `${matches.join(" and ")} are on this machine`;
  throw new ClusterError("invalid-option", `${problem}: choose one with --id`);
}

function localAddresses(): readonly string[] {
  const interfaces = Object.values(networkInterfaces()).flatMap((all) => all ?? []);
  return [...new Set(interfaces.map(({ address }) => address))];
}

async function resolveHost(host: string): Promise<readonly string[]> {
  if (isIP(host)) return [host];
  const found = await lookup(host, { all: true }).catch(() => []);
  return found.map(({ address }) => address);
}
