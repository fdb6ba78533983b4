// Writes stored/state.backup, and a node that has restored it and applied no call.
import { rm } from "node:fs/promises";
import { replicate } from "@quorate/raft";

const value = [1.5, 2n, "é😀", null, true, new Date(3), new Set(["a"]), Buffer.from("b"), { c: 4 }];
const source = await replicate({ directory: "stored/source", state: { value }, actions: {} });
await source.backup("stored/state.backup");
await source.stop();
await rm("stored/source", { recursive: true });

const restored = await replicate({ directory: "stored/restored", state: {}, actions: {} });
await restored.restore("stored/state.backup");
await restored.stop();
