import { describeValue } from "@quorate/runtime/options/internal";
import { PaxosError } from "../../paxos-error.ts";
import type { Mark } from "./cell.ts";

/**
 * Identifies one write to one key. A version is never reused, not even for the same value, after a
 * deletion or on another node. Versions can be compared for equality but have no order.
 */
export type Version = string;

export function showVersion({ incarnation, sequence }: Mark): Version {
  return `${incarnation.toString(36)}.${sequence.toString(36)}`;
}

const PATTERN = /^([0-9a-z]{1,11})\.([0-9a-z]{1,11})$/;

/** @throws {PaxosError} `invalid-option`. */
export function parseVersion(version: Version): Mark {
  const [, incarnation, sequence] = (typeof version === "string" && PATTERN.exec(version)) || [];
  if (incarnation === undefined || sequence === undefined) {
    throw new PaxosError(
      "invalid-option",
      `version must be a string that the register returned, not ${describeValue(version)}`,
    );
  }
  return { incarnation: parseInt(incarnation, 36), sequence: parseInt(sequence, 36) };
}
