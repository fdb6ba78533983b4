import { isMap, isSet } from "node:util/types";
import { StreamError } from "../../base/stream-error.ts";

/** Converts the values that an older version of the program stored in a state. */
export interface StateMigration {
  /** The state's current version, at least 2. A state without a migration has version 1. */
  readonly version: number;
  /** Converts an old value to plain data in the current format. `undefined` clears the state. */
  readonly migrate: (value: never, fromVersion: number) => unknown;
}

/** Migrations by state name. */
export type StateMigrations = Readonly<Record<string, StateMigration>>;

/**
 * A human-readable description of an operator's state, used to detect incompatible changes to the
 * program. A missing field or definition is compatible with everything. Checkpoints store these
 * strings and a restore compares them, so never reword them.
 */
export interface StateDefinition {
  /** The kind of operator, such as a window or a process function. */
  readonly of: string;
  /** The kind of value that is stored per key or window. */
  readonly keeps?: string;
  /**
   * For a count window, the number of records at which it fires. It cannot shrink, because a stored
   * window may already hold more, and cannot be split.
   */
  readonly most?: number;
  /**
   * For a count window with an evictor, the number of recent records that it retains. It cannot
   * grow, because older ones are gone.
   */
  readonly last?: number;
  /**
   * The operator's settings in words. They are compared only for an operator without a name, where
   * a difference may mean that the state belongs to another operator.
   */
  readonly as?: string;
}

/**
 * Explains why a checkpoint's state would be misread by this program, or returns `undefined` if it
 * is compatible. `isNamed` is false if the operator has a generated ID.
 */
export function misfit(
  before: StateDefinition | undefined,
  now: StateDefinition,
  isNamed: boolean,
): string | undefined {
  if (!before) return undefined;
  const differs = (what: "of" | "keeps" | "as"): boolean =>
    before[what] !== undefined && now[what] !== undefined && before[what] !== now[what];
  const isCut = (before.most ?? 0) > (now.most ?? Infinity);
  const isGone = (before.last ?? Infinity) < (now.last ?? 0);
  const isOther = differs("of") || differs("keeps") || (!isNamed && differs("as"));
  if (!isOther && !isCut && !isGone) return undefined;
  const advice = isNamed
    ? "to start without that state, rename the operator and list its old name in allowDropped"
    : "this operator has no name, so the state may belong to another one; name stateful operators with named()";
  return `the checkpoint has the state of ${formatDefinition(before)}, but the program has ${formatDefinition(now)}; ${advice}`;
}

function formatDefinition({ of, keeps, as }: StateDefinition): string {
  return `${as ?? of}${as ? ` (${of})` : ""}${keeps ? ` that keeps ${keeps}` : ""}`;
}

/** Describes the type of an aggregate's initial value. Checkpoints store the result. */
export function kindOf(value: unknown): string | undefined {
  if (value === undefined || value === null) return undefined;
  if (typeof value !== "object") return `a ${typeof value}`;
  if (Array.isArray(value)) return "a list";
  return isMap(value) ? "a Map" : isSet(value) ? "a Set" : "an object";
}

/** Returns the version of each state that has a migration. */
export function versionsOf(migrations: StateMigrations): Readonly<Record<string, number>> {
  return Object.fromEntries(Object.entries(migrations).map(([name, one]) => [name, one.version]));
}

/**
 * Returns the function that migrates stored values of the state `name`, or `undefined` if they have
 * the current version.
 *
 * @throws {StreamError} `incompatible-state` if they have a newer version
 */
export function migrationOf(
  name: string,
  versions: Readonly<Record<string, number>>,
  migrations: StateMigrations,
): ((value: unknown) => unknown) | undefined {
  const from = versions[name] ?? 1;
  const { version = 1, migrate } = migrations[name] ?? {};
  if (from > version) {
    throw new StreamError(
      "incompatible-state",
      `state ${name} has version ${from}, but this program supports only version ${version}; run the program that wrote it, or a newer one`,
    );
  }
  return from < version && migrate ? (value) => migrate(value as never, from) : undefined;
}
