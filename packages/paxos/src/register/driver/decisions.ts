import { Buffer } from "node:buffer";
import { is, type Rule } from "@quorate/runtime/options/internal";
import { validate } from "../../paxos-error.ts";
import type { Mark } from "../core/cell.ts";
import { ValueSlab } from "../core/codec/value-slab.ts";
import type { Current, Decision } from "../core/operation.ts";
import type { Versioned } from "../core/outcome.ts";
import { parseVersion, showVersion, type Version } from "../core/version.ts";
import type { CompareAndSetResult, Expected } from "../register-node.ts";

/*
 * The register's operations, as functions of a key's current content.
 *
 * Bytes are copied wherever they pass between the caller and the core. A proposal is encoded again
 * for each retransmission, so a buffer that changed in between would give two acceptors different
 * values for the same ballot.
 */

type Decide<R> = (current: Current) => Decision<R>;

const COPIES = new ValueSlab();
const BYTES_OR_NONE: Rule = {
  expected: "a Uint8Array or undefined",
  accepts: (value) => value === undefined || is.bytes.accepts(value),
};
const BYTES_OR_NULL: Rule = {
  expected: "a Uint8Array, or null to delete the key",
  accepts: (value) => value === null || is.bytes.accepts(value),
};
const EXPECTED: Rule = {
  expected: "{ value } or { version }",
  accepts: (expected) =>
    typeof expected === "object" &&
    expected !== null &&
    ("value" in expected || "version" in expected),
};

export const getting: Decide<Versioned | undefined> = (current) => ({
  kind: "keep",
  result: versioned(current),
});

export const copying: Decide<undefined> = () => ({ kind: "keep", result: undefined });

export function setting(value: Uint8Array): Decide<Version> {
  const copy = COPIES.copy(value);
  return () => ({ kind: "change", value: copy, result: showVersion });
}

export const deleting: Decide<boolean> = ({ value }) =>
  value === undefined
    ? { kind: "keep", result: false }
    : { kind: "change", value: undefined, result: () => true };

/** @throws {PaxosError} `invalid-option` if `expected` is not a value or a version. */
export function comparing(
  expected: Expected,
  value: Uint8Array | undefined,
): Decide<CompareAndSetResult> {
  const isExpected = matcher(expected);
  const copy = copyOf(value);
  return (current) => {
    if (!isExpected(current)) {
      return { kind: "keep", result: { matched: false, current: versioned(current) } };
    }
    const result = (mark: Mark): CompareAndSetResult => ({
      matched: true,
      version: showVersion(mark),
    });
    return { kind: "change", value: copy, result };
  };
}

export function updating(
  change: (current: Uint8Array | undefined) => Uint8Array | null | undefined,
  maxValueBytes: number,
): Decide<Versioned | undefined> {
  return (current) => {
    const input = copyOf(current.value);
    const returned = change(input);
    // A forgotten `return` must not delete the key.
    const rule = input === undefined && returned === undefined ? BYTES_OR_NONE : BYTES_OR_NULL;
    validate.argument("the result of the change function", returned, rule);
    const value = returned ?? undefined;
    const isUnchanged = value === input && isEqual(value, current.value);
    if (isUnchanged) return { kind: "keep", result: versioned(current) };
    if (value && value.length > maxValueBytes) {
      return { kind: "refuse", outcome: { kind: "rejected", reason: "too-large" } };
    }
    return {
      kind: "change",
      value: copyOf(value),
      result: (mark) => value && { value, version: showVersion(mark) },
    };
  };
}

function matcher(expected: Expected): (current: Current) => boolean {
  validate.argument("expected", expected, EXPECTED);
  if ("version" in expected) {
    const { incarnation, sequence } = parseVersion(expected.version);
    return ({ value, mark }) =>
      value !== undefined && mark?.incarnation === incarnation && mark.sequence === sequence;
  }
  validate.argument("expected.value", expected.value, BYTES_OR_NONE);
  const copy = copyOf(expected.value);
  return ({ value }) => isEqual(value, copy);
}

function copyOf(value: Uint8Array | undefined): Uint8Array | undefined {
  return value && COPIES.copy(value);
}

function isEqual(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  if (!a || !b) return a === b;
  return Buffer.compare(a, b) === 0;
}

function versioned({ value, mark }: Current): Versioned | undefined {
  return value && mark && { value: COPIES.copy(value), version: showVersion(mark) };
}
