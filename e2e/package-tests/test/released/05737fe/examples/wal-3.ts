import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { openWal } from "@quorate/wal";

const fileSystem = new MemoryFileSystem();
const wal = await openWal({ directory: "/log" }, { fileSystem });
await wal.append([new Uint8Array([1])]);
wal.append([new Uint8Array([2])]).catch((error) => console.log(error.code)); // failed
await Promise.resolve();
fileSystem.crash(seededRandom("this crash"));

const again = await openWal({ directory: "/log" }, { fileSystem });
console.log(again.lastIndex >= 1); // true
