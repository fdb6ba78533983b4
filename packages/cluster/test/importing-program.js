// Imports a module after its supervisor has disconnected, and before `runSupervised` could run.
import { once } from "node:events";

process.send("ready");
await once(process, "disconnect");
await import("node:os");
