import { startKvNode } from "@quorate/kv";
import { addresses, ready } from "./drill.mjs";

await startKvNode({ directory: "data", listen: addresses[0] });
ready();
