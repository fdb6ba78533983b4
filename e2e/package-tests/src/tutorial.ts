import { lexer, type Tokens } from "marked";

/** A file that the reader saves. */
export interface SaveFile {
  readonly kind: "save";
  readonly name: string;
  readonly content: string;
}

/** Commands that the reader runs, and the lines that they print. */
export interface RunCommands {
  readonly kind: "run";
  readonly commands: string;
  readonly output: readonly string[];
  /** Whether the commands are safe to repeat, and are repeated until they print `output`. */
  readonly isRepeated: boolean;
}

/** One thing that a tutorial asks its reader to do. */
export type Instruction = SaveFile | RunCommands;

/**
 * Extracts the instructions of a tutorial from its code blocks:
 *
 * - A block such as `js file` or `toml file` is saved under the name in the comment on its first line.
 * - `sh` is run. A `text` block directly after it is its output; otherwise it prints nothing.
 * - `sh repeat` is run until it prints that output.
 * - `sh manual` and `diff` are skipped.
 *
 * @throws Error for any other block, so that none goes untested by mistake.
 */
export function instructionsIn(markdown: string): readonly Instruction[] {
  const tokens = lexer(markdown).filter(({ type }) => type !== "space");
  const blocks = tokens.map((token) =>
    token.type === "code" ? (token as Tokens.Code) : undefined,
  );
  const isCommand = (block?: Tokens.Code): boolean => /^sh( repeat)?$/.test(block?.lang ?? "");

  return blocks.flatMap((block, index): Instruction[] => {
    if (!block || block.lang === "sh manual" || block.lang === "diff") return [];
    if (block.lang === "text" && isCommand(blocks[index - 1])) return [];
    if (isCommand(block)) {
      const next = blocks[index + 1];
      const output = next?.lang === "text" ? next.text.split("\n") : [];
      return [{ kind: "run", commands: block.text, output, isRepeated: block.lang !== "sh" }];
    }
    const name = /^(?:\/\/|#) (\S+)\n/.exec(block.text)?.[1];
    if (!block.lang?.endsWith(" file") || name === undefined) {
      throw new Error(`this block is not a file, a command or its output:\n${block.raw}`);
    }
    return [{ kind: "save", name, content: `${block.text}\n` }];
  });
}
