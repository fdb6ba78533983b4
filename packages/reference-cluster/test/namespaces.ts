import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { randomInt } from "node:crypto";

/** Documentation addresses (RFC 5737), used only inside the network namespaces. */
const NETWORK = "198.51.100";
const OWN_PREFIX = `q${randomInt(36 ** 4).toString(36)}`;

const ip = (...args: readonly string[]): void => {
  execFileSync("ip", args, { stdio: "pipe" });
};

/** A simulated machine: an address, a network link, and processes that die with it. */
export class Host {
  readonly address: string;
  readonly #name: string;
  readonly #processes = new Set<ChildProcess>();

  constructor(number: number) {
    this.address = `${NETWORK}.${number}`;
    this.#name = `${OWN_PREFIX}-${number}`;
    ip("netns", "add", this.#name);
    const inside = ["netns", "exec", this.#name, "ip"];
    ip("link", "add", this.#name, "type", "veth", "peer", "name", "eth0", "netns", this.#name);
    ip("link", "set", this.#name, "master", OWN_PREFIX, "up");
    ip(...inside, "address", "add", `${this.address}/24`, "dev", "eth0");
    ip(...inside, "link", "set", "eth0", "up");
    ip(...inside, "link", "set", "lo", "up");
  }

  /** Starts a process. Its standard output goes to `hear`, and its errors are shown. */
  run(program: string, args: readonly string[], env: object, hear: (text: string) => void) {
    const command = ["netns", "exec", this.#name, process.execPath, program, ...args];
    const child = spawn("ip", command, {
      stdio: ["ignore", "pipe", "inherit"],
      env: { ...process.env, ...env },
    });
    child.stdout.on("data", (bytes) => hear(String(bytes)));
    this.#processes.add(child);
    child.once("close", () => this.#processes.delete(child));
    return child;
  }

  /** Simulates a power failure: all processes are killed. */
  async kill(): Promise<void> {
    const ended = [...this.#processes].map((child) => once(child, "close"));
    for (const child of this.#processes) child.kill("SIGKILL");
    await Promise.all(ended);
  }

  /** Disconnects or reconnects the network link. */
  wire(state: "down" | "up"): void {
    ip("link", "set", this.#name, state);
  }

  async remove(): Promise<void> {
    await this.kill();
    ip("netns", "delete", this.#name);
  }
}

/** Creates the bridge between the hosts. Returns the reason if that is not possible. */
export function openNetwork(): string | undefined {
  try {
    ip("link", "add", OWN_PREFIX, "type", "bridge");
    ip("link", "set", OWN_PREFIX, "up");
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

export function closeNetwork(): void {
  ip("link", "delete", OWN_PREFIX);
}
