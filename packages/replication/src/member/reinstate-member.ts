import type { FileSystem } from "@quorate/runtime";
import { readRecord, writeRecord } from "./member-record.ts";

/**
 * Records that a recovered node is a member, because its former cluster no longer decides that.
 * Does nothing in a directory of the low-level API, which has no record.
 */
export async function reinstateMember(fileSystem: FileSystem, directory: string): Promise<void> {
  if (!(await fileSystem.list(directory)).includes("member.json")) return;
  const record = await readRecord(fileSystem, directory);
  if (record?.state !== "removed" && record?.state !== "joining") return;
  await writeRecord(fileSystem, directory, { ...record, state: "member" });
}
