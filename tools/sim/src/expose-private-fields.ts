import { parseSync, Visitor } from "oxc-parser";

/**
 * Rewrites the private members of a JavaScript module as ordinary ones, so that the explorer can
 * compare the whole state of two objects. Each class gets its own names, because a subclass may
 * reuse those of its superclass.
 */
export function exposePrivateFields(source: string): string {
  const classes: { readonly start: number; readonly names: readonly string[] }[] = [];
  const edits: { readonly start: number; readonly text: string }[] = [];
  new Visitor({
    ClassBody: ({ start, body }) => {
      const keys = body.map((member) => ("key" in member ? member.key : undefined));
      const names = keys.flatMap((key) => (key?.type === "PrivateIdentifier" ? [key.name] : []));
      classes.push({ start, names });
    },
    "ClassBody:exit": () => void classes.pop(),
    PrivateIdentifier: ({ start, name }) => {
      const owner = classes.findLast(({ names }) => names.includes(name))!;
      edits.push({ start, text: `$${owner.start.toString(36)}$` });
    },
  }).visit(parseSync("bundle.mjs", source).program);
  let result = "";
  let copied = 0;
  for (const { start, text } of edits.toSorted((a, b) => a.start - b.start)) {
    result += source.slice(copied, start) + text;
    copied = start + "#".length;
  }
  return result + source.slice(copied);
}
