import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import { hasProgram, type StartedServer, startEtcdCluster } from "@quorate/servers";
import { Etcd3 } from "etcd3";
import { ETCD } from "./etcd.ts";

const DISK_CALLS = "fsync,fdatasync";
/** Longer than any test. */
const HANGS_MICROSECONDS = 600_000_000;

/** A three-node etcd cluster in which strace can stall the disk of a node. */
export class EtcdCluster {
  readonly #servers: readonly StartedServer[];
  #strace: ChildProcess | undefined;
  #writer: Etcd3 | undefined;

  private constructor(servers: readonly StartedServer[]) {
    this.#servers = servers;
  }

  /** The reason why this machine cannot run the cluster or strace, or `undefined` if it can. */
  static get missing(): string | undefined {
    if (ETCD.missing !== undefined) return ETCD.missing;
    if (!hasProgram("strace")) return "no strace (apt-get install strace)";
    try {
      execFileSync("strace", ["-e", "trace=none", "true"], { stdio: "ignore" });
      return undefined;
    } catch {
      return "strace has no permission to trace";
    }
  }

  static async start(): Promise<EtcdCluster> {
    return new EtcdCluster(await startEtcdCluster());
  }

  /** Returns the client ports, with the leader's first. */
  async ports(): Promise<readonly number[]> {
    const ports = this.#servers.map(({ port }) => port);
    for (const port of ports) {
      const client = new Etcd3({ hosts: `http://127.0.0.1:${port}` });
      const { header, leader } = await client.maintenance.status();
      client.close();
      if (header.member_id === leader) return [port, ...ports.filter((other) => other !== port)];
    }
    return this.ports();
  }

  /**
   * Blocks all syncs of this node's write-ahead log while the rest of the node continues. Call it
   * on the leader: it then sends a write that triggers the stall.
   */
  async hangLogOf(port: number): Promise<void> {
    const { pid } = this.#servers.find((server) => server.port === port)!.process;
    const inject = `inject=${DISK_CALLS}:delay_enter=${HANGS_MICROSECONDS}`;
    const options = ["-f", "-o", "/dev/null", "-e", `trace=${DISK_CALLS}`, "-e", inject];
    this.#strace = spawn("strace", [...options, "-P", logOf(pid!), "-p", String(pid)], {
      stdio: ["ignore", "ignore", "pipe"],
    });
    await once(this.#strace.stderr!, "data"); // strace reports that it has attached.
    this.#writer = new Etcd3({ hosts: `http://127.0.0.1:${port}` });
    this.#writer
      .put("written")
      .value("never")
      .exec()
      .catch(() => {});
  }

  async stop(): Promise<void> {
    this.#writer?.close();
    this.#strace?.kill("SIGKILL");
    for (const server of this.#servers) await server.stop();
  }
}

/** Returns the path of the process's open write-ahead log. */
function logOf(pid: number): string {
  const directory = `/proc/${pid}/fd`;
  const files = readdirSync(directory).map((fd) => readlinkSync(join(directory, fd)));
  return files.find((file) => file.endsWith(".wal"))!;
}
