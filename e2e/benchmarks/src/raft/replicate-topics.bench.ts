/** The CPU time that three nodes and ten clients take to deliver one post to its room's ten viewers. */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtemp } from "node:fs/promises";
import { join } from "node:path";
import { defineBench, isSelected, measured, type Sample } from "@quorate/bench";
import { connect, subscribe } from "@quorate/raft";
import { freePort } from "@quorate/servers";
import { ended } from "../cluster/process-cluster.ts";
import type { chat } from "./room-state.ts";

type Client = Awaited<ReturnType<typeof connect<typeof chat>>>;
/** Starts the viewers of one client, given the room of each. Resolves to their ends. */
type Watch = (client: Client, rooms: string[], seen: () => void) => Promise<(() => void)[]>;

const CASE = "topics: a post to one of 1,000 rooms with 10,000 viewers";
const CLIENTS = 10;
const VIEWERS_PER_ROOM = 10;
const CALLERS = 64;
const TEXT = "x".repeat(100);

const byTopic: Watch = (client, rooms, seen) => {
  const watch = (room: string): Promise<() => void> =>
    new Promise((resolve) => {
      const end = subscribe(client, room, ({ kind }) => (kind === "gap" ? resolve(end) : seen()), {
        query: "count",
        args: [room],
      });
    });
  return Promise.all(rooms.map(watch));
};

/** One listener for each client finds the viewers in a Map, which is the cheapest use of `eachAction`. */
const byAction: Watch = (client, rooms, seen) => {
  const viewers = new Map<string, number>();
  for (const room of rooms) viewers.set(room, (viewers.get(room) ?? 0) + 1);
  return new Promise((resolve) => {
    const end = client.onChange(
      (event) => {
        if (event.kind === "gap") return resolve([end]);
        for (let left = viewers.get(event.args[0]) ?? 0; left > 0; left--) seen();
      },
      { eachAction: true },
    );
  });
};

async function cpuMicroseconds(nodes: readonly ChildProcess[]): Promise<number> {
  for (const node of nodes) node.send("cpu");
  const replies = await Promise.all(nodes.map((node) => once(node, "message")));
  const usages = [...replies.map(([usage]) => usage as NodeJS.CpuUsage), process.cpuUsage()];
  return usages.reduce((sum, { user, system }) => sum + user + system, 0);
}

export default defineBench(async (options) => {
  if (!isSelected(options, CASE)) return [];
  const [roomCount, posts] = options.quick ? [10, 64] : [1_000, 19_200];
  const directory = await mkdtemp(join(options.dataDirectory, "rooms-"));
  const addresses: string[] = [];
  while (addresses.length < 3) addresses.push(`127.0.0.1:${await freePort()}`);
  const program = join(import.meta.dirname, "room-process.ts");
  const nodes = addresses.map((listen, at) =>
    fork(program, [join(directory, String(at)), listen, ...addresses]),
  );
  const clients: Client[] = [];
  /** All viewers of a room use the same client, as behind a balancer that hashes the room. */
  const roomsOf = (client: number): string[] =>
    Array.from({ length: (roomCount * VIEWERS_PER_ROOM) / CLIENTS }, (_, viewer) => {
      return `room-${Math.floor(viewer / VIEWERS_PER_ROOM) * CLIENTS + client}`;
    });
  const cost = (watch: Watch) => async (): Promise<Sample> => {
    let [posted, missing] = [0, posts * VIEWERS_PER_ROOM];
    let finish = (): void => {};
    const delivered = new Promise<void>((resolve) => (finish = resolve));
    const seen = (): void => void (--missing === 0 && finish());
    const ends = await Promise.all(clients.map((client, at) => watch(client, roomsOf(at), seen)));
    const before = await cpuMicroseconds(nodes);
    const post = async (): Promise<void> => {
      while (posted < posts) await clients[0]!.actions.post(`room-${posted++ % roomCount}`, TEXT);
    };
    await Promise.all([delivered, ...Array.from({ length: CALLERS }, post)]);
    const value = ((await cpuMicroseconds(nodes)) - before) / posts;
    for (const end of ends.flat()) end();
    return { value };
  };
  try {
    await Promise.all(nodes.map((node) => once(node, "message")));
    while (clients.length < CLIENTS)
      clients.push(await connect<typeof chat>({ nodes: addresses, timeoutMs: 60_000 }));
    const [ours, eachAction] = [cost(byTopic), cost(byAction)];
    for (const warmUp of [ours, eachAction]) await warmUp();
    return [
      await measured(options, { case: CASE, unit: "µs of CPU", ours, peers: { eachAction } }),
    ];
  } finally {
    await Promise.all(clients.map((client) => client.stop()));
    await Promise.all(nodes.map((node) => ended(node)));
  }
});
