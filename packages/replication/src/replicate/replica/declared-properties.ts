/**
 * A top-level property of the `state` option is added to the stored state once, when a node first
 * declares it. Replicas record the declared names, so that one that an action deletes stays deleted.
 */
import { emitWarning } from "@quorate/runtime/internal";
import { describeValue } from "@quorate/runtime/options/internal";
import type { Program } from "../definition/definition.ts";
import type { Shape } from "../definition/shape.ts";
import { kindOf } from "../state/value-kind.ts";
import type { VersionedState } from "./migration.ts";
import { holdsData } from "./nested-properties.ts";

/** Returns the properties of the `state` option that are not declared yet, if there are any. */
export function undeclaredIn(
  program: Program,
  state: object,
  declared: readonly string[],
): object | undefined {
  if (kindOf(state) !== "object") return undefined;
  const known = new Set(declared);
  const names = propertiesOf(program).filter((name) => !known.has(name));
  if (names.length === 0) return undefined;
  return Object.fromEntries(names.map((name) => [name, Reflect.get(program.state, name)]));
}

/**
 * Returns the declared names of a stored state. Release 0.2.0 recorded none, so a property that its
 * state lacks may be new or deleted. It counts as new only for a new version.
 */
export function declaredOf(
  { state, version, declared }: VersionedState,
  program: Program,
): readonly string[] {
  if (declared) return declared;
  const names = propertiesOf(program);
  if (version !== program.version) return names.filter((name) => Object.hasOwn(state, name));
  const missing = names.filter((name) => !Object.hasOwn(state, name));
  if (missing.length > 0) {
    emitWarning(
      "QUORATE_STATE_SHAPE",
      `the state of an earlier release of Quorate lacks ${missing.map(describeValue).join(", ")} of ` +
        "the state option, which an action may have deleted; to add it, increase version and pass migrate",
    );
  }
  return names;
}

/** Lists the new properties of the `state` option, if it also lacks one that holds data. */
export function renamedProperties(
  program: Program,
  { state, shape, declared: recorded }: VersionedState,
  declared: readonly string[],
): string | undefined {
  const undeclared = Object.keys(undeclaredIn(program, state, declared) ?? {});
  const added = undeclared.filter((name) => !Object.hasOwn(state, name));
  // A property that only actions have created was never in the option.
  const hasDropped = (): boolean =>
    (recorded ?? Object.keys(state)).some((name) => isLost(program, state, name, shape));
  return added.length > 0 && hasDropped() ? added.map(describeValue).join(", ") : undefined;
}

/**
 * Describes a `state` option that has gained `added` and lost a declared property, although its
 * version is that of the stored state. The application would no longer see the data of the lost one.
 */
export function describeRenaming(
  program: Program,
  { state, declared = [], shape }: Pick<VersionedState, "state" | "declared" | "shape">,
  added: object,
): string | undefined {
  const gained = Object.keys(added).filter((name) => !Object.hasOwn(state, name));
  const lost = declared.filter((name) => isLost(program, state, name, shape));
  if (gained.length === 0 || lost.length === 0) return undefined;
  const list = (names: string[]): string => names.map(describeValue).join(", ");
  return (
    `the state option has gained ${list(gained)} and lost ${list(lost)} without a new version; ` +
    `increase version and pass migrate, or keep ${list(lost)} in the state option`
  );
}

function isLost(program: Program, state: object, name: string, shape: Shape | undefined): boolean {
  const isOmitted = Object.hasOwn(state, name) && !Object.hasOwn(program.state, name);
  return isOmitted && holdsData(Reflect.get(state, name), [name], shape);
}

export function propertiesOf({ state }: Program): string[] {
  return kindOf(state) === "object" ? Object.keys(state) : [];
}
