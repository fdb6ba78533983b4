/** One node of `replicate-topics.bench.ts`. It replies to each message with its CPU time. */
import { replicate } from "@quorate/raft";
import { chat } from "./room-state.ts";

const [directory = "", listen, ...peers] = process.argv.slice(2);
process.once("disconnect", () => process.exit());
const node = await replicate({ ...chat, directory, listen, peers, serveClients: true });
await node.ready({ timeoutMs: 60_000 });
// The read makes a follower apply all actions so far.
process.on("message", () => void node.read(() => process.send!(process.cpuUsage())));
process.send!("ready");
