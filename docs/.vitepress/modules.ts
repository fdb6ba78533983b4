import { type Reflection, ReflectionKind } from "typedoc";

/** The directory name of the package that documents a declaration, such as `raft`. */
export function packageOf(reflection: Reflection): string {
  return moduleOf(reflection).name.split("/")[1]!;
}

/** The entry point that documents a declaration. Its name is its import path. */
export function moduleOf(reflection: Reflection): Reflection {
  return reflection.kindOf(ReflectionKind.Module) ? reflection : moduleOf(reflection.parent!);
}
