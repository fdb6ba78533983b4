/** Runs a call that has an idempotency key, or returns the result of the first call with that key. */
import { describeValue } from "@quorate/runtime/options/internal";
import { ReplicationError } from "../../replication-error.ts";
import { encodeResult, type SentResult } from "../entries/sent-results.ts";
import { fingerprintOf } from "../keys/fingerprint.ts";
import { bytesOfKey, type StoredKey, type StoredKeys } from "../keys/stored-keys.ts";
import { decodeValue } from "../state/state-codec.ts";
import type { Size } from "../state/state-size.ts";
import { refusal } from "./refusal.ts";
import { type BatchScope, type CallResult, rejected, runCall } from "./run-call.ts";

/** The keys that the calls of one round see. */
export interface RoundKeys {
  readonly committed: StoredKeys;
  /** The keys of the round's own calls. */
  readonly added: Map<string, StoredKey>;
  readonly retentionMs: number;
}

/** Leaves a Map and a snapshot room below V8's limit of 2^24 entries, deleted ones included. */
const MAX_KEYS = 8_000_000;
const MAX_RESULT_BYTES = 1024 * 1024;

/** A call that throws has changed nothing, and so leaves its key free. */
export function runKeyedCall(scope: BatchScope, position: number, keys: RoundKeys): CallResult {
  const [action, args, , key] = scope.batch.calls[position]!;
  const fingerprint = fingerprintOf([action, args]);
  const first = keys.added.get(key!) ?? keys.committed.get(key!);
  if (first && first.expiresAtMs > scope.timeMs) {
    if (first.fingerprint === fingerprint) return repeat(scope, first);
    const message = `the action ${describeValue(action)} was not applied, because its idempotency key belongs to a call with another action or other arguments`;
    return rejected(refusal("key-reused", message));
  }
  if (keys.committed.size + keys.added.size >= MAX_KEYS) {
    const message = `${MAX_KEYS} idempotency keys are stored; lower keyRetentionMs`;
    return rejected(refusal("overloaded", message));
  }
  let stored: StoredKey | undefined;
  const keepResult = (copy: unknown): unknown => {
    const expiresAtMs = scope.timeMs + keys.retentionMs;
    stored = { key: key!, fingerprint, result: encodeFirstResult(copy), expiresAtMs };
    return scope.keepResult?.(copy);
  };
  const admit = (change: Size): void => scope.allowance?.admit(change, bytesOfKey(stored!));
  const result = runCall({ ...scope, keepResult, allowance: { admit } }, position);
  if (result.threw) return result;
  keys.added.set(key!, stored!);
  return { ...result, key: stored };
}

/** @throws {ReplicationError} `not-storable`, `too-large`. */
function encodeFirstResult(copy: unknown): string {
  const { buffer, byteOffset, length } = encodeResult(false, copy);
  if (length <= MAX_RESULT_BYTES) return Buffer.from(buffer, byteOffset, length).toString("latin1");
  const message = `the action was not applied, because its result takes ${length} bytes, and the limit with an idempotency key is ${MAX_RESULT_BYTES}`;
  throw new ReplicationError("too-large", message);
}

function repeat({ keepResult }: BatchScope, { result }: StoredKey): CallResult {
  const { value } = decodeValue(Buffer.from(result, "latin1")) as SentResult & { value: unknown };
  try {
    return { threw: false, value: keepResult?.(value), hasWrites: false, hasRun: false };
  } catch (error) {
    return rejected(error);
  }
}
