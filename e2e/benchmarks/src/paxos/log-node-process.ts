import { serveBenchNode } from "../cluster/serve-bench-node.ts";
import { createPaxosLog } from "@quorate/paxos/log";

await serveBenchNode(createPaxosLog);
