import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { encodeCommand, KvStateMachine, put } from "@quorate/kv";
import { LmdbEngine } from "@quorate/kv/lmdb";

const directory = mkdtempSync(join(tmpdir(), "kv-lmdb-"));
for (const value of ["first", "second"]) {
  const engine = LmdbEngine.open(directory);
  const machine = new KvStateMachine({}, { engine });
  machine.apply([{ index: machine.revision, command: encodeCommand(put("k", value)) }]);
  console.log(machine.revision); // 2, then 3
  await engine.close();
}
rmSync(directory, { recursive: true });
