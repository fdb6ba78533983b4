// Writes the directory `stored`: a node of Raft, of the Paxos log and of Zab, each with a packed
// log, and a host whose shared log has runs. All crashed, with their commands only in the logs.
import { cpSync, rmSync } from "node:fs";
import { startAll } from "./program.mjs";

const nodes = await startAll("running");
await Promise.all(["one", "two", "three"].map(nodes.add));
await nodes.add("x".repeat(20_000));
cpSync("running", "stored", { recursive: true, filter: (path) => !path.includes(".quorate-lock") });
await nodes.stop();
rmSync("running", { recursive: true });
