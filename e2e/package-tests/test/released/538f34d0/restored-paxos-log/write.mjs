// Usage: write.mjs DIRECTORY
// A Paxos log with two entries that were never chosen, and the snapshot that replaced them.
import { Write } from "@quorate/paxos";
import { LogWalStorage } from "@quorate/paxos/log";
import { createEntry } from "@quorate/replication/driver";
import { seededRandom, systemFileSystem } from "@quorate/runtime";

const node = { nodeId: "a", voters: ["a", "b", "c"], window: 8, bootstrap: true };
const options = { ...node, directory: process.argv[2], segmentBytes: 16_384 };
const storage = new LogWalStorage(options, systemFileSystem, seededRandom(1));
await storage.load();
const ballot = { round: 1, node: "a", incarnation: 1 };
const entries = [1, 2].map((byte) => createEntry(1, "command", Uint8Array.of(byte)));
await storage.persist(new Write(1, [{ kind: "accepted", ballot, first: 1, entries, decided: 0 }]));
await storage.snapshots.save({ index: 2, term: 2 }, (async function* () {})());
const promised = { round: 2, node: "b", incarnation: 1 };
const state = { kind: "state", promised, decided: 2, restoredUpTo: 2, configurations: [] };
await storage.persist(new Write(2, [state]));
await storage.close();
