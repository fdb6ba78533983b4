import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { createTcpTransport, type TcpAddress, type TcpTransport } from "@quorate/transport/tcp";
import { expect, it, onTestFinished, vi } from "vitest";
import {
  createRegisterNode,
  type RegisterMetrics,
  type RegisterNode,
} from "../src/register/index.ts";
import { committed, times } from "./simulated-register.ts";

const KEYS = 100_000;
const VALUE_BYTES = 256;
const MEMBERS = ["n1", "n2", "n3"];
const CALLERS = 500;
/** Paces each writer, so that the writers do not take most of the processor. */
const WRITE_INTERVAL_MS = 50;
const PATIENT = { timeoutMs: 120_000 };
const PROGRAM = new URL("register-process.ts", import.meta.url);
const FROM_SOURCES = ["--conditions=@quorate/source"];

type AddPeer = (peer: string, address: TcpAddress) => void;

/** Members in child processes, and nodes without a vote in this one. */
class Cluster {
  readonly #directory = mkdtempSync(join(tmpdir(), "register-drill-"));
  readonly #peers = new Map<string, { address: TcpAddress; addPeer: AddPeer }>();
  readonly #children = new Map<string, ChildProcess>();
  readonly #clients: { node: RegisterNode; transport: TcpTransport }[] = [];

  async spawn(name: string): Promise<void> {
    const args = [name, join(this.#directory, name), ...MEMBERS];
    const child = fork(PROGRAM, args, { execArgv: FROM_SOURCES });
    this.#children.set(name, child);
    const [address] = (await once(child, "message")) as [TcpAddress];
    this.#introduce(name, address, (...peer) => child.send(peer));
  }

  async client(nodeId: string): Promise<RegisterNode> {
    const listen = { host: "127.0.0.1", port: 0 };
    const transport = createTcpTransport({ nodeId, clusterId: "drill", listen, peers: {} });
    await transport.start();
    this.#introduce(nodeId, transport.address, (...peer) => transport.addPeer(...peer));
    const directory = join(this.#directory, nodeId);
    const node = createRegisterNode({ members: MEMBERS, directory, ...PATIENT }, { transport });
    this.#clients.push({ node, transport });
    await node.start();
    return node;
  }

  async keysOn(name: string): Promise<number> {
    const bytes = await this.#clients[0]!.transport.request(name, "metrics", new Uint8Array());
    return (JSON.parse(Buffer.from(bytes).toString()) as RegisterMetrics).keysOnDisk;
  }

  async kill(name: string): Promise<void> {
    const child = this.#children.get(name)!;
    this.#children.delete(name);
    this.#peers.delete(name);
    if (child.kill("SIGKILL")) await once(child, "exit");
  }

  async stop(): Promise<void> {
    for (const name of this.#children.keys()) await this.kill(name);
    for (const { node, transport } of this.#clients) await node.stop().then(() => transport.stop());
    rmSync(this.#directory, { recursive: true });
  }

  #introduce(name: string, address: TcpAddress, addPeer: AddPeer): void {
    for (const [other, peer] of this.#peers) {
      peer.addPeer(name, address);
      addPeer(other, peer.address);
    }
    this.#peers.set(name, { address, addPeer });
  }
}

function forEachKey(count: number, each: (key: number) => Promise<void>): Promise<unknown> {
  return times(CALLERS, async (first) => {
    for (let key = first; key < count; key += CALLERS) await each(key);
  });
}

it("100,000 keys keep their values while each member is replaced, under writes and a kill", async ({
  annotate,
}) => {
  const cluster = new Cluster();
  onTestFinished(() => cluster.stop());
  await Promise.all(MEMBERS.map((name) => cluster.spawn(name)));
  const [user, operator] = [await cluster.client("user"), await cluster.client("operator")];
  const expected = new Map<number, string>();
  let writes = 0;
  const write = async (key: number): Promise<void> => {
    const value = `${writes++}`.padEnd(VALUE_BYTES);
    await committed(user.set(`session/${key}`, Buffer.from(value)));
    expected.set(key, value);
  };
  await forEachKey(KEYS, write);

  // One busy key, updates of all the others, and new keys.
  const patterns = [
    () => 0,
    (at: number) => 1 + ((at * 7_919) % (KEYS - 1)),
    (at: number) => KEYS + at,
  ];
  const finished = new AbortController();
  const writers = patterns.map(async (keyAt) => {
    for (let at = 0; !finished.signal.aborted; at++) {
      await Promise.all([write(keyAt(at)), setTimeout(WRITE_INTERVAL_MS)]);
    }
  });
  let members = MEMBERS;
  for (const added of ["n4", "n5", "n6"]) {
    const removed = members[0]!;
    members = [...members.slice(1), added];
    await cluster.spawn(added);
    const startMs = performance.now();
    const change = committed(operator.changeMembers(members));
    if (added === "n5") {
      // The copy is listing the keys of the member that is killed.
      const isUnderWay = async () => (await cluster.keysOn(added).catch(() => 0)) > KEYS / 3;
      await vi.waitUntil(isUnderWay, { timeout: 600_000, interval: 200 });
      await cluster.kill(removed);
      await cluster.spawn(removed);
    }
    expect(await change).toEqual(members);
    const seconds = Math.round((performance.now() - startMs) / 1_000);
    await annotate(`${added} received ${await cluster.keysOn(added)} keys in ${seconds} s`);
    await cluster.kill(removed);
  }
  finished.abort();
  await Promise.all(writers);

  const wrong: number[] = [];
  await forEachKey(expected.size, async (key) => {
    const found = await committed(operator.get(`session/${key}`));
    if (!found || Buffer.from(found.value).toString() !== expected.get(key)) wrong.push(key);
  });
  expect(wrong).toEqual([]);
  await annotate(`${expected.size} values compared after ${writes - KEYS} concurrent writes`);
}, 1_800_000);
