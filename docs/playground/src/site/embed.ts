import { PLAYGROUND_NAMES } from "./playground-names.ts";

/** The part of markdown-it that this rule uses. */
interface Markdown {
  readonly core: {
    readonly ruler: {
      push(
        name: string,
        rule: (state: { tokens: { type: string; content: string }[] }) => void,
      ): void;
    };
  };
}

/**
 * Replaces each line `<!-- playground: NAME -->`, which is invisible on GitHub, with the theme's
 * `Playground` component. An unknown name fails the build. Text up to a line
 * `<!-- end of playground -->` stands in for it on GitHub, and is left out. The IDs of guided
 * scenarios can follow the name of a consensus algorithm, which limits the playground to them.
 */
export function embedPlaygrounds(markdown: Markdown): void {
  markdown.core.ruler.push("embed-playgrounds", ({ tokens }) => {
    let start = -1;
    for (let at = 0; at < tokens.length; at++) {
      const token = tokens[at]!;
      if (token.type !== "html_block") continue;
      if (token.content.startsWith("<!-- playground: ")) {
        start = at;
        token.content = token.content.replace(
          /^<!-- playground: (\S+) (?:(.+) )?-->/,
          (_, name: string, scenarios?: string) => component(name, scenarios),
        );
      } else if (start >= 0 && token.content.startsWith("<!-- end of playground -->")) {
        tokens.splice(start + 1, at - start);
        at = start;
      }
    }
  });
}

function component(name: string, scenarios: string | undefined): string {
  if (!PLAYGROUND_NAMES.some((known) => known === name)) {
    throw new Error(`Unknown playground "${name}". Use ${PLAYGROUND_NAMES.join(", ")}.`);
  }
  return `<Playground name="${name}"${scenarios ? ` scenarios="${scenarios}"` : ""} />`;
}
