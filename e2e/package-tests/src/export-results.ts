import { ModifierFlags } from "typescript/ast";
import { type Checker, SignatureKind, type Symbol, type Type } from "typescript/sync";

/** A value that an app can obtain from an entry point. */
interface Value {
  /** The steps that lead to it, as in `entry$replicate$status`. The compiler's errors quote this. */
  readonly name: string;
  readonly expression: string;
  readonly type: Type;
  readonly isProperty: boolean;
}

const HELPERS = `
declare function resultOf<R>(callable: (...args: never) => R): Awaited<R>;
declare function instanceOf<R>(constructor: { readonly prototype: R }): R;
`;

/**
 * Writes code that exports, without type annotations, the result of each function and an instance
 * of each class of the module `entry`. It also exports their properties, and the results of all
 * methods that these lead to. The compiler must name each type in the app's declarations.
 *
 * @param isWanted Called with a path such as `replicate.status`. False omits it and its members.
 */
export function exportResults(
  entry: Type,
  checker: Checker,
  isWanted: (path: string) => boolean,
): string {
  const wanted = ({ name }: Value): boolean => isWanted(name.split("$").slice(1).join("."));
  const module = { name: "entry", expression: "entry", type: entry, isProperty: false };
  const results = membersOf(module, checker).filter(wanted);
  const values = [...results];
  const visited = new Set<number>();
  // The loop also visits the values that it appends.
  for (const value of values) {
    const type = checker.getNonNullableType(value.type);
    const { id } = type.isTypeReference() ? type.getTarget() : type;
    if (visited.has(id)) continue;
    visited.add(id);
    const members = membersOf(value, checker).filter(wanted);
    values.push(...members.filter(({ isProperty }) => !isProperty || results.includes(value)));
  }
  return (
    HELPERS +
    values.map(({ name, expression }) => `export const ${name} = ${expression};\n`).join("")
  );
}

function membersOf(owner: Value, checker: Checker): readonly Value[] {
  return checker
    .getPropertiesOfType(checker.getNonNullableType(owner.type))
    .filter((member) => isDocumented(member, checker))
    .map((member) => {
      const name = `${owner.name}$${member.name}`;
      const access = `${owner.name}!.${member.name}`;
      const type = checker.getNonNullableType(checker.getTypeOfSymbol(member));
      const [construct] = checker.getSignaturesOfType(type, SignatureKind.Construct);
      const signature = construct ?? checker.getSignaturesOfType(type, SignatureKind.Call).at(-1);
      if (signature === undefined) return { name, expression: access, type, isProperty: true };
      const expression = `${construct ? "instanceOf" : "resultOf"}(${access}!)`;
      const result = checker.getReturnTypeOfSignature(signature);
      const isPromise = result.isTypeReference() && result.getSymbol()?.name === "Promise";
      const awaited = isPromise ? checker.getTypeArguments(result)[0]! : result;
      return { name, expression, type: awaited, isProperty: false };
    });
}

function isDocumented(member: Symbol, checker: Checker): boolean {
  const [declaration] = member.declarations;
  if (!declaration?.path.includes("/@quorate/") || !/^(?!__)\w+$/.test(member.name)) return false;
  const { modifierFlags = 0 } = declaration.resolve() as { readonly modifierFlags?: number };
  if ((modifierFlags & ModifierFlags.NonPublicAccessibilityModifier) !== 0) return false;
  return !member.getJsDocTags(checker).some(({ name }) => name === "internal");
}
