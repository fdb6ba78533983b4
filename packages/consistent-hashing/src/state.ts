import { describeValue } from "@quorate/runtime/options/internal";
import { ConsistentHashingError } from "./consistent-hashing-error.ts";
import type { KeyHashName } from "./key-hash.ts";
import type { Algorithm } from "./locator.ts";
import type { NodeInfo } from "./node.ts";

/** Increment this when the format changes incompatibly. */
export const STATE_VERSION = 1;

/**
 * The saved state of a locator, as plain data. Nodes are sorted by name, except for ketama and
 * Envoy's ring, which list them in the order they were added.
 */
export interface LocatorState {
  readonly format: "quorate-consistent-hashing";
  readonly version: number;
  readonly algorithm: Algorithm;
  readonly hash: KeyHashName;
  readonly seed: number;
  /** The algorithm's options, including defaults. */
  readonly options: Readonly<Record<string, number | string>>;
  readonly nodes: readonly NodeInfo[];
  /**
   * The owner of each bucket, for jump hashing, AnchorHash and MementoHash. A removed bucket is
   * null, and `removed` lists those buckets in the order of their removal.
   */
  readonly buckets?: readonly (string | null)[];
  readonly removed?: readonly number[];
}

export function invalidState(problem: string, options?: ErrorOptions): ConsistentHashingError {
  return new ConsistentHashingError("invalid-state", `invalid state: ${problem}`, options);
}

/**
 * Checks the `format` and `version` fields that every saved state has.
 *
 * @throws {ConsistentHashingError} `invalid-state`
 */
export function checkFormat(state: unknown, format: string, version: number): void {
  if (typeof state !== "object" || state === null) {
    const hint = typeof state === "string" ? "; call JSON.parse first" : "";
    throw invalidState(`expected the object from toJSON(), not ${describeValue(state)}${hint}`);
  }
  const found = state as { readonly format?: unknown; readonly version?: unknown };
  if (found.format !== format) {
    throw invalidState(`format must be "${format}", not ${describeValue(found.format)}`);
  }
  if (found.version !== version) {
    throw invalidState(
      `this package reads version ${version}, not version ${describeValue(found.version)}`,
    );
  }
}
