/** Returns a running cluster, or one path of its state, to an earlier state. */
import { type Clock, pause } from "@quorate/runtime";
import { describeValue } from "@quorate/runtime/options/internal";
import { ReplicationError } from "../../replication-error.ts";
import type { Program } from "../definition/definition.ts";
import { placeOf } from "../entries/position.ts";
import type { Peers } from "../readiness/peers.ts";
import type { Readiness } from "../readiness/readiness.ts";
import { describeRenaming, undeclaredIn } from "../replica/declared-properties.ts";
import { migrate, type VersionedState } from "../replica/migration.ts";
import { describeChangedKind } from "../replica/nested-properties.ts";
import type { Replica } from "../replica/replica.ts";
import type { EntryWriter } from "../rounds/entry-writer.ts";
import { valueAt } from "../state/value-at.ts";
import { isObject, kindOf, setProperty } from "../state/value-kind.ts";
import { HOLD_MS, isApplied, roundThatWrites } from "./direct-write.ts";
import type { StateSender, TransferOutcome } from "./state-sender.ts";

export interface GoBackParts {
  readonly program: Program;
  readonly replica: Replica;
  readonly readiness: Readiness;
  readonly peers: Peers;
  readonly sender: StateSender;
  readonly writer: EntryWriter;
  readonly caller: string;
  readonly timeoutMs: number;
  readonly clock: Clock;
}

interface Target {
  readonly old: VersionedState;
  /** The place of `old`. */
  readonly to: string;
  readonly path: readonly string[];
  /** Called with the state that the restore replaces. */
  readonly replaces: () => void;
}

const RESTORE = "quorate:restore";
const RETRY_MS = 100;

/**
 * Resolves to the place of the state that it has replaced.
 *
 * @throws {ReplicationError} `invalid-option`, `version-mismatch`, `unavailable`, `outcome-unknown`.
 */
export async function goBack(
  parts: GoBackParts,
  stored: VersionedState,
  to: string,
  path: readonly string[],
): Promise<string> {
  const { program, replica, readiness, peers, clock, timeoutMs } = parts;
  const old = await migrate(program, stored, peers.timeMs, clock);
  if (path.length === 0) requireFit(program, old);
  let replaced = "";
  const target = { old, to, path, replaces: () => void (replaced = placeOf(replica.mark)) };
  const deadlineMs = clock.now() + timeoutMs;
  while (clock.now() < deadlineMs && (await readiness.wait(deadlineMs))) {
    const outcome = await (path.length === 0
      ? restoreAll(parts, target)
      : restorePath(parts, target));
    if (outcome === "installed") return replaced;
    if (outcome === "unknown") {
      const message = `the state may or may not be restored: ${readiness.describe()}`;
      throw new ReplicationError("outcome-unknown", message);
    }
    await pause(clock, RETRY_MS);
  }
  throw readiness.unavailable("nothing was restored");
}

/** No node with this code would serve a state that fails these checks. */
function requireFit(program: Program, old: VersionedState): void {
  const added = undeclaredIn(program, old.state, old.declared!);
  const problem =
    describeChangedKind(program, old.state, old.shape) ??
    (added && describeRenaming(program, old, added));
  if (problem) throw new ReplicationError("version-mismatch", `since that state, ${problem}`);
}

/** The timers go back too. Idempotency keys stay, so that no retry repeats a call. */
function restoreAll(
  { sender, readiness }: GoBackParts,
  { old, to, replaces }: Target,
): Promise<TransferOutcome> {
  const { state, timers, version, declared, shape } = old;
  return sender.send(() => {
    replaces();
    return readiness.isReadable
      ? { state, timers, version, declared, shape, restoredTo: to }
      : undefined;
  });
}

async function restorePath(
  parts: GoBackParts,
  { old, to, path, replaces }: Target,
): Promise<TransferOutcome> {
  const { program, replica, readiness, peers, writer } = parts;
  writeFor(old.state, replica.state, path); // Rejects a wrong path before calls have to wait.
  // The hold is not in the node's name, so that its own rounds wait too.
  const caller = `${parts.caller}/restore`;
  await writer.commit({ kind: "hold", by: caller, forMs: HOLD_MS, replaces: replica.hold?.index });
  if (replica.hold?.by !== caller || !readiness.isReady) return "not-installed";
  const timeMs = Math.max(replica.timeMs, peers.timeMs);
  const write = writeFor(old.state, replica.state, path);
  const round = roundThatWrites(program, replica, {
    name: RESTORE,
    caller,
    timeMs,
    write,
    keepsUnused: false,
  });
  replaces();
  // Without `hasEvents`, the subscribers of release 0.3.0 get their gap too.
  const outcome = await writer.commit({ ...round, hasEvents: false, restored: { to, path } });
  if (isApplied(round, replica)) return "installed";
  return outcome === "rejected" || replica.revision !== round.base ? "not-installed" : "unknown";
}

/** Returns the change that gives `path` its old value, or deletes it if it had none. */
function writeFor(old: object, current: object, path: readonly string[]): (view: object) => void {
  const before = valueAt(old, path);
  const now = valueAt(current, path);
  const parent = valueAt(current, path.slice(0, -1));
  const found = "missing" in before ? now : before;
  if ("missing" in found) return reject(`${found.missing}, and had none then`);
  if ("missing" in parent) return reject(`${parent.missing} now; restore that instead`);
  const kindAt = (length: number): string | undefined => {
    const { value } = valueAt(current, path.slice(0, length)) as { value: unknown };
    return isObject(value) ? kindOf(value) : undefined;
  };
  // An index may belong to another element by now.
  const whole = path.findIndex(
    (_, length) => !["object", "map", "set"].includes(kindAt(length) ?? ""),
  );
  if (whole !== -1) {
    const subject = whole === 0 ? "the state" : describeValue(path.slice(0, whole).join("."));
    return reject(`${subject} is not an object, a Map or a Set, so restore all of it`);
  }
  const kind = kindAt(path.length - 1);
  const key = found.keys.at(-1);
  return (view) => {
    const container = parent.keys.reduce<object>(
      (object, step) =>
        object instanceof Map ? object.get(step) : Reflect.get(object, step as string),
      view,
    );
    if (kind === "set") (container as Set<unknown>)["missing" in before ? "delete" : "add"](key);
    else if (kind === "map" && "missing" in before)
      (container as Map<unknown, unknown>).delete(key);
    else if (kind === "map") (container as Map<unknown, unknown>).set(key, found.value);
    else if ("missing" in before) Reflect.deleteProperty(container, key as string);
    else setProperty(container, key as string, before.value);
  };
}

function reject(problem: string): never {
  throw new ReplicationError("invalid-option", `cannot restore the path: ${problem}`);
}
