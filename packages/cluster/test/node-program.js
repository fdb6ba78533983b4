import { runNode } from "@quorate/cluster/nodes/internal";

await runNode(JSON.parse(process.argv[2]));
