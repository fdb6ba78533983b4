/**
 * Functions that the command-line programs of Quorate packages share.
 *
 * @packageDocumentation
 */

/** The part of the `jiti` package that `importModule` uses. */
interface Jiti {
  createJiti(url: string): { import(url: string): Promise<unknown> };
}

/**
 * Imports a module of the user. TypeScript is handled by Node.js 22.18 and later, or by the
 * process's loader. Otherwise jiti transpiles it.
 *
 * @param loadJiti Pass `() => import("jiti")`, so that only the calling package depends on jiti.
 * @internal
 */
export async function importModule(url: string, loadJiti: () => Promise<Jiti>): Promise<unknown> {
  try {
    return await import(/* @vite-ignore */ /* webpackIgnore: true */ url);
  } catch (error) {
    if ((error as NodeJS.ErrnoException)?.code !== "ERR_UNKNOWN_FILE_EXTENSION") throw error;
    return (await loadJiti()).createJiti(url).import(url);
  }
}

/**
 * Escapes control characters other than tab, so that data cannot send commands to the terminal.
 *
 * @internal
 */
export function printable(text: string): string {
  return text.replace(/[^\P{Cc}\t]/gu, (character) => {
    return `\\x${character.charCodeAt(0).toString(16).padStart(2, "0")}`;
  });
}
