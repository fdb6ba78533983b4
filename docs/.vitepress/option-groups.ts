/** Finds the options of all packages in TypeDoc's model. */
import {
  DeclarationReflection,
  type ProjectReflection,
  type Reflection,
  ReflectionKind,
  type SomeType,
} from "typedoc";

/** The options that one interface, type or function declares. */
export interface OptionGroup {
  readonly owner: DeclarationReflection;
  readonly options: readonly Option[];
  /** The other groups whose options it takes too. */
  readonly bases: readonly DeclarationReflection[];
}

export interface Option {
  /** The name, or the path of a nested option, such as `badRecords.limit`. */
  readonly path: string;
  readonly declaration: DeclarationReflection;
  /** The groups that describe its value, such as `RetryOptions` for `retry`. */
  readonly nested: readonly DeclarationReflection[];
}

/** Matches the names of types and of parameters that hold options. */
const HOLDS_OPTIONS = /(options|settings|declaration|definition|dependencies|limits)$/i;
const TYPES = [ReflectionKind.Interface, ReflectionKind.TypeAlias];
const FUNCTIONS = [ReflectionKind.Function, ReflectionKind.Method];

/**
 * Starts from the types that are named like options or have defaults, and from the parameters that
 * take options. Adds the types that these extend, and those of their properties that are plain data.
 */
export function optionGroups(project: ProjectReflection): readonly OptionGroup[] {
  const owners = new Set(
    declarations(project, TYPES).filter((type) => isNamedLikeOptions(type) || hasDefaults(type)),
  );
  const inline = declarations(project, FUNCTIONS).flatMap((owner) => {
    const types = optionParameters(owner);
    const options = optionsOf(types.flatMap(propertiesIn));
    const named = types.flatMap(namedTypesIn).filter(isPlainData);
    for (const other of [...named, ...nestedIn(options)]) owners.add(other);
    return owner.inheritedFrom || options.length === 0 ? [] : [{ owner, options, bases: [] }];
  });
  const groups: OptionGroup[] = [];
  // Iteration of a Set includes the elements that are added during it.
  for (const owner of owners) {
    const group = groupOf(owner);
    for (const other of [...group.bases, ...nestedIn(group.options)]) owners.add(other);
    if (group.options.length + group.bases.length > 0) groups.push(group);
  }
  return [...groups, ...inline];
}

/** The groups of a function's main options parameter, with those that they extend. */
export function groupsTakenBy(
  callee: DeclarationReflection,
  groups: readonly OptionGroup[],
): readonly OptionGroup[] {
  const withBases = (owner: DeclarationReflection): readonly OptionGroup[] =>
    groups
      .filter((group) => group.owner === owner)
      .flatMap((group) => [group, ...group.bases.flatMap(withBases)]);
  return [...namedTypesIn(optionParameters(callee)[0]), callee].flatMap(withBases);
}

export function declarations(
  project: ProjectReflection,
  kinds: readonly ReflectionKind[],
): readonly DeclarationReflection[] {
  return kinds
    .flatMap((kind) => project.getReflectionsByKind(kind))
    .filter((one) => one instanceof DeclarationReflection);
}

function isNamedLikeOptions({ name }: Reflection): boolean {
  return HOLDS_OPTIONS.test(name);
}

function hasDefaults({ children = [] }: DeclarationReflection): boolean {
  return children.some(({ comment }) => comment?.getTag("@default") !== undefined);
}

function isPlainData({ children = [] }: DeclarationReflection): boolean {
  return !children.some((child) => child.kindOf(ReflectionKind.Method));
}

/** The types of the parameters that are named like options, or are destructured. */
function optionParameters({ signatures = [] }: DeclarationReflection): readonly SomeType[] {
  return signatures
    .flatMap(({ parameters = [] }) => parameters)
    .filter((parameter) => isNamedLikeOptions(parameter) || parameter.name === "__namedParameters")
    .flatMap(({ type }) => type ?? []);
}

function groupOf(owner: DeclarationReflection): OptionGroup {
  const bases = [...(owner.extendedTypes ?? []), owner.type].flatMap(namedTypesIn);
  const inherited = new Set(bases.flatMap(({ children = [] }) => children.map(({ name }) => name)));
  const own = (owner.children ?? []).filter(
    ({ name, inheritedFrom }) => !(inheritedFrom && inherited.has(name)),
  );
  return { owner, options: optionsOf([...own, ...propertiesIn(owner.type)]), bases };
}

/** Lists properties with those nested in them. Of several with one name, as in a union, the first. */
function optionsOf(properties: readonly DeclarationReflection[], prefix = ""): readonly Option[] {
  return properties
    .filter(({ name }, index) => properties.findIndex((one) => one.name === name) === index)
    .flatMap((declaration) => {
      const path = prefix + declaration.name;
      const nested = namedTypesIn(declaration.type).filter(isPlainData);
      const inner = optionsOf(propertiesIn(declaration.type), `${path}.`);
      return [{ path, declaration, nested }, ...inner];
    });
}

function nestedIn(options: readonly Option[]): readonly DeclarationReflection[] {
  return options.flatMap(({ nested }) => nested);
}

/** The properties of the object literal types in a type. */
function propertiesIn(type: SomeType | undefined): readonly DeclarationReflection[] {
  return partsOf(type).flatMap((part) =>
    part.type === "reflection" ? (part.declaration.children ?? []) : [],
  );
}

/** The documented interfaces and type aliases in a type, except functions and unions of strings. */
function namedTypesIn(type: SomeType | undefined): readonly DeclarationReflection[] {
  return partsOf(type)
    .map((part) => (part.type === "reference" ? part.reflection : undefined))
    .filter((named) => named instanceof DeclarationReflection)
    .filter((named) => named.kindOf(TYPES) && (named.children || propertiesIn(named.type).length));
}

/** Unwraps unions, intersections, arrays and the generics that keep their argument's properties. */
function partsOf(type: SomeType | undefined): readonly SomeType[] {
  if (type === undefined) return [];
  switch (type.type) {
    case "union":
    case "intersection":
      return type.types.flatMap(partsOf);
    case "array":
      return partsOf(type.elementType);
    case "typeOperator":
      return partsOf(type.target);
    case "reference":
      return /^(Partial|Readonly|Record)$/.test(type.name)
        ? partsOf(type.typeArguments?.at(-1))
        : [type];
    default:
      return [type];
  }
}
