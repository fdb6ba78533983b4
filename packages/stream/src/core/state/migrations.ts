import { isMap, isSet } from "node:util/types";
import { StreamError } from "../../stream-error.ts";

/** How what older versions of a program kept in a state becomes what this one does. */
export interface StateMigration {
  /** From 2: a state that no version was declared of has 1. */
  readonly version: number;
  /** What a slot of an older version holds in this one; `undefined` empties it. Plain data. */
  readonly migrate: (value: never, fromVersion: number) => unknown;
}

/** Migrations by the name of their state. */
export type StateMigrations = Readonly<Record<string, StateMigration>>;

/**
 * What an operator's state is, in words: a later version of the program whose words differ cannot go on with
 * it. What is not said fits all, as does a checkpoint of a release that did not say.
 */
export interface StateDefinition {
  /** What has the state: a window, a process function. */
  readonly of: string;
  /** What is kept of a key, or of a window. */
  readonly keeps?: string;
  /** Records that wait are never more: a version whose records are fewer cannot part them. */
  readonly most?: number;
  /** Records before the last of these are gone: a version that wants more does not find them. */
  readonly last?: number;
  /** What may change, but tells two operators apart that have no names of their own. */
  readonly as?: string;
}

/**
 * How the state of a checkpoint differs from that of this program, so that it would be taken for what it is
 * not; undefined: it fits. `isNamed`: the operator's id is not just its number.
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

/** What kind of value a fold begins with; undefined: it does not say. */
export function kindOf(value: unknown): string | undefined {
  if (value === undefined || value === null) return undefined;
  if (typeof value !== "object") return `a ${typeof value}`;
  if (Array.isArray(value)) return "a list";
  return isMap(value) ? "a Map" : isSet(value) ? "a Set" : "an object";
}

/** The version of each state that is not of the first. */
export function versionsOf(migrations: StateMigrations): Readonly<Record<string, number>> {
  return Object.fromEntries(Object.entries(migrations).map(([name, one]) => [name, one.version]));
}

/**
 * What turns a layer's values of the state `name` into this version's; undefined: they are of it.
 *
 * @throws {StreamError} `incompatible-state` if they are of a later one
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
