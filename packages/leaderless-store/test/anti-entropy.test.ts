import { pause } from "@quorate/runtime";
import { beforeEach, expect, it } from "vitest";
import { NODES, VirtualStore } from "../sim/virtual-store.ts";
import { DEFAULT_SIZES } from "../src/stored-replica.ts";

const KEYS = 20;
let store: VirtualStore;
const nodeOf = (name) => store.running.get(name).node;

/** n3 has lost its disk, and will need a full copy. It asks n1 first. */
beforeEach(async () => {
  store = new VirtualStore({ sizes: { ...DEFAULT_SIZES, pageBytes: 3_000 } });
  for (const name of NODES) await store.start(name);
  for (let key = 0; key < KEYS; key++) await store.run(store.clientAt("n1").put(`${key}`, "soup"));
  await store.clock.advance(5_000);
  await store.stop("n3");
  store.disks.delete("n3");
});

it("reports repeated failures to sync as a problem, until a sync succeeds", async () => {
  expect(nodeOf("n1").metrics().problems).toBe(0);
  await store.clock.advance(30_000);
  expect(nodeOf("n1").metrics().problems).toBe(1);
  await store.start("n3");
  await store.clock.advance(10_000);
  expect(nodeOf("n1").metrics().problems).toBe(0);
});

it("leaves a peer with a hung disk as quickly as a silent one", async () => {
  store.disks.get("n1").onOperation = () => new Promise(() => {});
  await store.run(store.clientAt("n1").put("0", "tea"));
  await store.start("n3");
  await store.clock.advance(6_000);
  expect(nodeOf("n3").size).toBe(KEYS);
});

it.for([
  { slow: ["n1"], withinMs: 15_000 },
  { slow: ["n1", "n2"], withinMs: 100_000 },
])("catches up within $withinMs ms if $slow respond slowly", async ({ slow, withinMs }) => {
  await store.start("n3");
  const { transport } = store.running.get("n3");
  const request = transport.request.bind(transport);
  transport.request = async (peer, ...rest) => {
    if (slow.includes(peer)) await pause(store.clock, 6_000);
    return request(peer, ...rest);
  };
  await store.clock.advance(withinMs);
  expect(nodeOf("n3").size).toBe(KEYS);
});
