import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { importModule } from "@quorate/runtime/command-line/internal";
import { is, messageOf } from "@quorate/runtime/options/internal";
import { TransactionsError } from "../transactions-error.ts";

/**
 * Imports a JavaScript or TypeScript file, and returns its one export that has all `methods`.
 * `instanceof` would fail if the file uses another copy of this package.
 *
 * @param factory The function that creates such an object, for messages.
 * @throws {TransactionsError} `invalid-option`.
 */
export async function loadExport<T>(
  path: string,
  factory: string,
  methods: readonly (keyof T & string)[],
): Promise<T> {
  const file = resolve(path);
  if (!existsSync(file)) {
    throw new TransactionsError("invalid-option", `cannot load ${path}: file not found`);
  }
  const loaded = await importModule(pathToFileURL(file).href, () => import("jiti")).catch(
    (cause: unknown) => {
      const message = `cannot load ${path}: ${messageOf(cause)}`;
      throw new TransactionsError("invalid-option", message, { cause });
    },
  );
  const { accepts } = is.object(factory, methods);
  const named: unknown[] = Object.values(loaded ?? {});
  // The exports of a CommonJS file may be visible only as properties of its default export.
  const fallback = (loaded as { readonly default?: object } | undefined)?.default ?? {};
  const candidates = named.some(accepts) ? named : Object.values(fallback);
  const found = new Set(candidates.filter(accepts));
  if (found.size === 1) return [...found][0] as T;
  const message = `${path} must export exactly one result of ${factory}, but exports ${found.size}`;
  throw new TransactionsError("invalid-option", message);
}
