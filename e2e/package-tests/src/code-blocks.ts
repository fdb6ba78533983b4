import { lexer, walkTokens } from "marked";

interface Block {
  readonly code: string;
  readonly language: string;
}

/** A block of code that a document promises to run as it stands. */
export interface Example extends Block {
  readonly language: "js" | "ts";
}

/** The libraries that examples may import besides Quorate. */
export const EXAMPLE_LIBRARIES: readonly string[] = [
  "hono",
  "zod",
  "@hono/zod-validator",
  "node-zookeeper-client",
];

/** The blocks fenced as `js` or `ts`, which run alone. */
export function examplesIn(markdown: string): readonly Example[] {
  return blocksIn(markdown).filter(
    (block): block is Example => block.language === "js" || block.language === "ts",
  );
}

/** The blocks fenced as `ts program`, which are complete, but need a server or keep running. */
export function programsIn(markdown: string): readonly string[] {
  return blocksIn(markdown)
    .filter(({ language }) => language === "ts program")
    .map(({ code }) => code);
}

/** All blocks of code, also inside lists and quotes, in order. */
function blocksIn(markdown: string): readonly Block[] {
  const blocks: Block[] = [];
  // Its result only matters to callbacks that are asynchronous.
  void walkTokens(lexer(markdown), (token) => {
    if (token.type !== "code") return;
    blocks.push({ code: String(token["text"]), language: String(token["lang"]) });
  });
  return blocks;
}

/** The same code for who has installed the packages one by one: `quorate/raft` is `@quorate/raft`. */
export function withScopedNames(code: string): string {
  return code.replaceAll(/(["'])quorate\//g, "$1@quorate/");
}

/** The same code for an app with the all-in-one package, in which `@quorate/raft` is `quorate/raft`. */
export function withAllInOneNames(example: Example): Example {
  return { ...example, code: example.code.replaceAll(/(["'])@quorate\//g, "$1quorate/") };
}
