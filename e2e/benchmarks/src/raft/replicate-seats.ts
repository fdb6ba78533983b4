/**
 * One node of replicate-large.bench.ts. The leader makes ten calls a second on a large state, and
 * reports the longest. The other nodes run until they are killed.
 */
import { setTimeout } from "node:timers/promises";
import { replicate } from "@quorate/raft";

const [during, size, seconds, directory, listen, ...peers] = process.argv.slice(2);
const count = Number(size);
const seat = (at: number): [string, { status: string; holder: string; price: number }] => [
  `seat-${at}`,
  { status: "free", holder: "", price: 50 },
];

const node = await replicate({
  directory: directory!,
  listen,
  peers,
  state: { seats: new Map(Array.from({ length: count }, (_, at) => seat(at))) },
  actions: { hold: (state, id: string) => void (state.seats.get(id)!.status = "held") },
  // All three nodes then start a snapshot at the same time, about every five seconds.
  log: {
    electionTimeoutMs: 3_000,
    ...(during === "snapshots" && { snapshotAfterBytes: 12_000, snapshotAfterPercent: 0 }),
  },
});
await node.ready({ timeoutMs: 120_000 });
while (node.metrics().snapshotIndex < node.metrics().appliedIndex) await setTimeout(100);
await setTimeout(count / 100); // The other nodes finish their first snapshot.

if (node.status().isLeader) {
  const timeCall = async (): Promise<number> => {
    const startedMs = performance.now();
    await node.actions.hold(`seat-${Math.floor(Math.random() * count)}`);
    return performance.now() - startedMs;
  };
  const calls: Promise<number>[] = [];
  const backups: Promise<void>[] = [];
  const startedMs = performance.now();
  for (let at = 0; at < 10 * Number(seconds); at++) {
    const dueMs = startedMs + 100 * at;
    await setTimeout(Math.max(0, dueMs - performance.now()));
    // A call that a blocked process starts late has waited too.
    const lateMs = Math.max(0, performance.now() - dueMs);
    calls.push(timeCall().then((ms) => lateMs + ms));
    if (during === "backups" && at % 50 === 5)
      backups.push(node.backup(`${directory}/backups/${at}`));
  }
  await Promise.all(backups);
  console.log(Math.max(...(await Promise.all(calls))));
}
