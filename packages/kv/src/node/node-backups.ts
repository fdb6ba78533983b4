import { basename, dirname } from "node:path";
import type { Member, MemberDependencies } from "@quorate/replication/member";
import { createFile } from "@quorate/runtime/internal";
import { systemClock, systemFileSystem, systemRandom } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import { directoryObjects } from "../archive/directory-objects.ts";
import { createKvClient } from "../client/create-kv-client.ts";
import { KvError, validate } from "../kv-error.ts";
import type { KvStateMachine } from "../kv-state-machine.ts";
import { identityOf, storeIdOf } from "../protocol/store-identity.ts";

/** Time to wait for a leader, and for this node to catch up with it. */
const READ_TIMEOUT_MS = 10_000;

/** Writes a full backup part to a new file. */
export async function backUpNode(
  member: Member<KvStateMachine>,
  path: string,
  { fileSystem = systemFileSystem, random = systemRandom }: MemberDependencies,
): Promise<void> {
  validate.argument("path", path, is.nonEmptyString);
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield* await read(member, (machine) => machine.exportAs(storeIdOf(identityOf(member.log)), 0));
  }
  await createFile(fileSystem, path, chunks(), random);
}

/** Restores a file through a client, whose retries outlast a change of leader. */
export async function restoreNode(
  member: Member<KvStateMachine>,
  path: string,
  { fileSystem = systemFileSystem, clock = systemClock, random = systemRandom }: MemberDependencies,
): Promise<void> {
  validate.argument("path", path, is.nonEmptyString);
  if (await read(member, (machine) => machine.revision > 1)) {
    throw new KvError("not-empty", `cannot restore ${path}: the cluster already has writes`);
  }
  const { transport } = member;
  const client = createKvClient({ nodes: member.members().voters }, { transport, clock, random });
  try {
    await client.importFrom([directoryObjects(dirname(path), { fileSystem }).get(basename(path))]);
  } catch (cause) {
    if (!(cause instanceof KvError) || !["corrupt", "truncated"].includes(cause.code)) throw cause;
    const message = `${path} is not a complete backup of a kv node: ${cause.message}`;
    throw new KvError(cause.code, message, { cause });
  } finally {
    await client.stop();
  }
}

async function read<Result>(
  member: Member<KvStateMachine>,
  query: (machine: KvStateMachine) => Result,
): Promise<Result> {
  return (await member.log.read(query, { timeoutMs: READ_TIMEOUT_MS })).value;
}
