import type { FileSystem } from "@quorate/runtime";
import type { NodeEnvironment, Simulation } from "@quorate/simulation";
import type { TcpTransport } from "@quorate/transport/tcp";
import { setEnvironment } from "../src/nodes/environment.ts";
import type { OwnProcess } from "../src/nodes/machines/own-process.ts";

export const DATA = "/data";
export const ADDRESS = { host: "127.0.0.1", port: 1 } as const;

type Program = Parameters<Simulation["network"]["attach"]>[2];

/** What a process would read from a cluster file that lists `nodes`. Its log goes to the trace. */
export function ownProcess(world: Simulation, id: string, nodes: readonly string[]): OwnProcess {
  const write = (message: string, { error }: { readonly error?: Error } = {}): void =>
    world.trace.record(id, "log", error ? `${message}: ${error.message}` : message);
  const places = { nodes: Object.fromEntries(nodes.map((node) => [node, ADDRESS])) };
  return {
    id,
    place: ADDRESS,
    reachedBy: "peers",
    file: { cluster: "simulated", data: DATA, places } as OwnProcess["file"],
    tls: undefined,
    log: { debug: write, info: write, warn: write, error: write },
  };
}

/** Creates a transport, as a node does at each restart within its process. */
export function simulatedTransport(
  world: Simulation,
  { name, clock, random, transport: first }: NodeEnvironment,
  fileSystem: FileSystem,
): TcpTransport {
  const { program } = first as unknown as { readonly program: Program };
  const transport = world.network.attach(name, clock, program);
  setEnvironment(transport, {
    clock,
    // The logs fork fixed labels, so a restart within the process needs another stream.
    random: random.fork(String(random.next())),
    fileSystem,
    pid: 1,
    usage: () => ({ residentBytes: 0, cpuSeconds: 0 }),
    generateStorageId: () => String(random.next()),
  });
  // The simulated network connects all processes, so it needs no addresses.
  const tcp = { addPeer() {}, removePeer() {}, metrics: () => ({}), explain: () => [] };
  return Object.assign(transport, tcp) as unknown as TcpTransport;
}
