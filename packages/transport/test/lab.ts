import { seededRandom, setLogger } from "@quorate/runtime";
import { onTestFinished } from "vitest";
import { EventLoop, World } from "../sim/event-loop.ts";
import { SimulatedSockets } from "../sim/simulated-sockets.ts";
import { checkedTcpOptions } from "../src/tcp/options.ts";
import { SocketTransport } from "../src/tcp/tcp-transport.ts";

const LOOPBACK = { bytesPerMs: 1e6, delayMs: 0.01, bufferBytes: 2 ** 22, readsAfterReset: false };
export const PATIENT = { timeoutMs: 2_000, maxTimeoutMs: 60_000 };
export const EMPTY = new Uint8Array();

/** A store whose listeners take `workMs` of virtual time, and clients that exit when they return. */
export function lab(workMs, link = {}, limits = {}) {
  const world = new World();
  const sockets = new SimulatedSockets(world, { ...LOOPBACK, ...link }, seededRandom(1));
  const warnings = [];
  const log = ({ code }) => warnings.push(code);
  setLogger({ warn: log, error: log });
  onTestFinished(() => setLogger(undefined));
  const spawn = (nodeId, options) => {
    const loop = new EventLoop(world);
    const checked = checkedTcpOptions({ nodeId, clusterId: "test", ...options });
    return {
      loop,
      node: new SocketTransport(checked, loop, seededRandom(1), sockets.platform(loop, 2 ** 25)),
    };
  };
  const store = { ...spawn("store", { ...limits, listen: { port: 1 } }), received: 0 };
  const handle = () => (store.loop.work(workMs), store.received++, EMPTY);
  store.node.onMessage("m", handle);
  store.node.onRequest("r", handle);
  store.node.onRequest("ping", () => EMPTY);
  store.loop.setImmediate(() => void store.node.start());
  const clients = async (names, program, options?) => {
    let running = names.length;
    const results = names.map(async (name) => {
      const { loop, node } = spawn(name, { peers: { store: { port: 1 } }, ...options });
      await new Promise((resolve) => loop.setImmediate(resolve));
      await node.start();
      await node.request("store", "ping", EMPTY);
      const result = await program(node, loop);
      loop.exit(false);
      running--;
      return result;
    });
    return (await Promise.all([world.run(600_000, () => running === 0), ...results])).slice(1);
  };
  const client = async (program, options?) => (await clients(["client"], program, options))[0];
  return { store, warnings, client, clients, settle: () => world.run(600_000, () => false) };
}
export const pause = (loop, ms) => new Promise((resolve) => loop.setTimer(ms, resolve));
