import { lexer, walkTokens } from "marked";

/** A block of code that a document promises to run as it stands. */
export interface Example {
  readonly code: string;
  readonly language: "js" | "ts";
}

/** The libraries that examples may import besides Quorate. */
export const EXAMPLE_LIBRARIES: readonly string[] = [
  "hono",
  "zod",
  "@hono/zod-validator",
  "node-zookeeper-client",
];

/**
 * The blocks fenced as `js` or `ts`, also inside lists and quotes, in order. What is fenced as
 * `ts fragment` is a signature or needs a server, and is left out.
 */
export function examplesIn(markdown: string): readonly Example[] {
  const examples: Example[] = [];
  // Its result only matters to callbacks that are asynchronous.
  void walkTokens(lexer(markdown), (token) => {
    if (token.type !== "code") return;
    const language = token["lang"] as unknown;
    if (language === "js" || language === "ts") {
      examples.push({ code: String(token["text"]), language });
    }
  });
  return examples;
}

/** The same code for who has installed the packages one by one: `quorate/raft` is `@quorate/raft`. */
export function withScopedNames(code: string): string {
  return code.replaceAll(/(["'])quorate\//g, "$1@quorate/");
}

/** The same code for an app with the all-in-one package, in which `@quorate/raft` is `quorate/raft`. */
export function withAllInOneNames(example: Example): Example {
  return { ...example, code: example.code.replaceAll(/(["'])@quorate\//g, "$1quorate/") };
}
