/** Turns the error classes and guides that doc comments name into links of the API reference. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  type CommentDisplayPart,
  type CommentTag,
  type DeclarationReflection,
  type ProjectReflection,
  type Reflection,
  ReflectionKind,
} from "typedoc";
import { PREFIX } from "./addresses.ts";
import { REPOSITORY } from "./entry-points.ts";
import { packageOf } from "./modules.ts";

/**
 * A comment names its guide by the path under which the package ships it. A relative link would be
 * dead in an editor's tooltip, and the address of the site is unknown when a package is built.
 */
const GUIDE_PATH = /^`docs\/(.+)\.md`$/;

export function linkComments(project: ProjectReflection): void {
  const classes = project.getReflectionsByKind(ReflectionKind.Class);
  for (const reflection of Object.values(project.reflections)) {
    for (const tag of reflection.comment?.blockTags ?? []) {
      if (tag.tag === "@throws") linkErrorClasses(tag, reflection, classes);
      const guide = guideIn(tag);
      if (guide === undefined) continue;
      const [, title] = /^# (.+)/m.exec(
        readFileSync(join(REPOSITORY, `docs/${guide}.md`), "utf8"),
      )!;
      tag.content = [
        { kind: "text", text: "Guide: " },
        { kind: "inline-tag", tag: "@link", text: title!, target: `${PREFIX}/${guide}` },
      ];
    }
  }
}

/** Whether a function names a guide, as those do that users start with. Call it before linking. */
export function hasGuide({ signatures = [] }: DeclarationReflection): boolean {
  return signatures.some(({ comment }) => comment?.blockTags.some((tag) => guideIn(tag)));
}

function guideIn({ tag, content }: CommentTag): string | undefined {
  if (tag !== "@see") return undefined;
  return content.map(({ text }) => GUIDE_PATH.exec(text)?.[1]).find(Boolean);
}

/** Replaces each `{A}` or `{A | B}` in a `@throws` tag. TypeDoc stores the first one separately. */
function linkErrorClasses(
  tag: CommentTag,
  owner: Reflection,
  classes: readonly Reflection[],
): void {
  // A class without a page, such as `TypeError`, is shown as code.
  const linkTo = (name: string): CommentDisplayPart => {
    const candidates = classes.filter((each) => each.name === name);
    const target = candidates.find((each) => packageOf(each) === packageOf(owner)) ?? candidates[0];
    return target
      ? { kind: "inline-tag", tag: "@link", text: name, target }
      : { kind: "code", text: `\`${name}\`` };
  };
  if (tag.typeAnnotation) tag.content.unshift({ kind: "text", text: `${tag.typeAnnotation} ` });
  delete tag.typeAnnotation;
  tag.content = tag.content.flatMap((part) => {
    if (part.kind !== "text") return [part];
    // The captured class names are at the odd indexes.
    const pieces = part.text.replaceAll(/(?<=\{\w+) \| /g, "} or {").split(/\{(\w+)\}/);
    return pieces.map((text, index) => (index % 2 === 1 ? linkTo(text) : { kind: "text", text }));
  });
}
