import { type CommandVersions, newerVersionError } from "@quorate/replication/internal";
import { decodeCommand } from "./codec/decode-operation.ts";
import { CODEC_VERSION, KINDS } from "./codec/wire-numbers.ts";
import { EXEMPT_KEY, isQuotaExempt } from "./store/quota.ts";

/**
 * The newest command version that this code knows, and the version that introduced each command
 * after version 1. To add version 3, store the version that the replicas have agreed on (a
 * `VersionRecord`), and start the log entries of its commands with `NEWER_ENTRY`.
 */
export const COMMAND_VERSIONS: CommandVersions = {
  known: 2,
  introduced: new Map([
    ["advanceRevision", 2],
    ["a transaction that exceeds the quota", 2],
  ]),
};

/**
 * The start of a log entry whose command has version 3 or later. The version, the length of the
 * command's name and the name follow. Other unknown bytes are no sign of a newer version, because
 * earlier leaders logged whatever a client sent.
 */
const NEWER_ENTRY = Buffer.from("\xFFQKV", "latin1");
const EXEMPT_KEY_BYTES = Buffer.from(EXEMPT_KEY, "latin1");

/** @throws {ReplicationError} `version-mismatch` if a newer version wrote this log entry. */
export function requireKnownEntry(entry: Uint8Array): void {
  if (entry[0] === CODEC_VERSION || !NEWER_ENTRY.equals(entry.subarray(0, NEWER_ENTRY.length)))
    return;
  const rest = entry.subarray(NEWER_ENTRY.length);
  const [version = 0, length = 0] = rest;
  const name = new TextDecoder().decode(rest.subarray(2, 2 + length));
  throw newerVersionError(`the command ${JSON.stringify(name)}`, version, COMMAND_VERSIONS);
}

/** Whether a client's command has a codec version or a kind that this node does not know. */
export function isFromNewerClient(command: Uint8Array): boolean {
  return command.length > 1 && (command[0] !== CODEC_VERSION || command[1]! >= KINDS.length);
}

/** Returns the command's name in `COMMAND_VERSIONS`, or undefined if every version knows it. */
export function versionedNameOf(command: Uint8Array): string | undefined {
  const kind = KINDS[command[1]!];
  if (kind === "advance-revision") return "advanceRevision";
  return kind === "transaction" && isExempt(command)
    ? "a transaction that exceeds the quota"
    : undefined;
}

/** Searches the bytes first, so that ordinary transactions are not decoded twice. */
function isExempt(command: Uint8Array): boolean {
  const bytes = Buffer.from(command.buffer, command.byteOffset, command.length);
  if (!bytes.includes(EXEMPT_KEY_BYTES)) return false;
  try {
    return isQuotaExempt(decodeCommand(command));
  } catch {
    return false; // Every version rejects a malformed command.
  }
}
