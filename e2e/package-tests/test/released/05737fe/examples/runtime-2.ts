import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";

const disk = new MemoryFileSystem();
await disk.makeDirectory("/data");
const file = await disk.open("/data/log", { create: "new" });
await file.writeDurably(new TextEncoder().encode("kept"), 0);
await disk.syncDirectory("/data");
await file.write(new TextEncoder().encode("perhaps"), 4);
disk.crash(seededRandom("this crash"));
console.log(await (await disk.open("/data/log")).size()); // 4 to 11, always the same
