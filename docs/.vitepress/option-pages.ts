/**
 * Writes a Markdown page with all options of each package, and one with all functions and classes.
 * The site's search covers only Markdown pages, and finds a name by its heading on one of these.
 */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  type CommentDisplayPart,
  type ProjectReflection,
  type Reflection,
  ReflectionKind,
  type Router,
} from "typedoc";
import { hasGuide } from "./comment-links.ts";
import { packagesInDependencyOrder, REPOSITORY } from "./entry-points.ts";
import { moduleOf, packageOf } from "./modules.ts";
import {
  declarations,
  groupsTakenBy,
  type Option,
  type OptionGroup,
  optionGroups,
} from "./option-groups.ts";

const DIRECTORY = join(REPOSITORY, "docs/options");

export function writeOptionPages(project: ProjectReflection, router: Router): void {
  const groups = optionGroups(project).toSorted((a, b) => a.owner.name.localeCompare(b.owner.name));
  const mainFunctions = declarations(project, [ReflectionKind.Function]).filter(hasGuide);
  rmSync(DIRECTORY, { recursive: true, force: true });
  mkdirSync(DIRECTORY);
  for (const name of packagesInDependencyOrder()) {
    const own = groups.filter(({ owner }) => packageOf(owner) === name);
    const main = mainFunctions
      .filter((one) => packageOf(one) === name)
      .flatMap((one) => groupsTakenBy(one, groups));
    const shown = [...new Set([...main, ...own])];
    const exported = reExportsOf(name, project);
    const borrowed = groups
      .filter((group) => exported.has(group.owner) && !shown.includes(group))
      .map(({ owner }) => owner);
    const page = [
      "---\noutline: 2\n---",
      `# Options of ${name}`,
      shown.length > 0
        ? `This page lists the options of \`@quorate/${name}\`, and is generated from its doc comments.`
        : `\`@quorate/${name}\` declares no options.`,
      ...listed("It also exports these from other packages:", borrowed),
      // Keeps Vue from reading braces in a comment as a template.
      "::: v-pre",
      // The search skips a copy, so that it offers each option once.
      ...shown.flatMap((group) =>
        own.includes(group)
          ? sectionOf(group, router)
          : ["<!-- copy -->", ...sectionOf(group, router), "<!-- end of copy -->"],
      ),
      ":::",
    ];
    writeFileSync(join(DIRECTORY, `${name}.md`), `${page.filter(Boolean).join("\n\n")}\n`);
  }
  writeFileSync(join(DIRECTORY, "functions.md"), functionIndex(project, router));
}

function functionIndex(project: ProjectReflection, router: Router): string {
  const all = declarations(project, [ReflectionKind.Function, ReflectionKind.Class]).filter((one) =>
    one.parent?.kindOf(ReflectionKind.Module),
  );
  const sections = [...new Set(all.map(moduleOf))].flatMap((module) => [
    `## ${module.name}`,
    ...all
      .filter(({ parent }) => parent === module)
      .flatMap((one) => [
        `### ${titleOf(one)}`,
        markdownOf((one.comment ?? one.signatures?.[0]?.comment)?.getShortSummary(true)),
        `[API reference](/api/${router.getFullUrl(one)})`,
      ]),
  ]);
  const page = [
    "---\noutline: 2\n---",
    "# API index",
    "This page lists the functions and classes of all packages, and is generated from their doc comments.",
    "::: v-pre",
    ...sections,
    ":::",
  ];
  return `${page.filter(Boolean).join("\n\n")}\n`;
}

function sectionOf({ owner, options, bases }: OptionGroup, router: Router): readonly string[] {
  const page = router.hasUrl(owner) ? owner : owner.parent!;
  return [
    `## ${titleOf(owner)} {#${anchorOf(owner)}}`,
    markdownOf(owner.comment?.summary),
    `[API reference](/api/${router.getFullUrl(page)})`,
    ...listed("Includes the options of", bases),
    ...options.flatMap((option) => entryOf(option, owner)),
  ];
}

function entryOf({ path, declaration, nested }: Option, owner: Reflection): readonly string[] {
  const comment = declaration.comment ?? declaration.signatures?.[0]?.comment;
  const type = String(declaration.type ?? "function").replaceAll(/\s+/g, " ");
  const defaultValue = markdownOf(comment?.getTag("@default")?.content);
  const presence = declaration.flags.isOptional ? "Optional" : "Required";
  return [
    `### ${path} {#${anchorOf(owner)}-${path.toLowerCase().replaceAll(/\W/g, "-")}}`,
    `\`\` ${type} \`\` · ${defaultValue ? `Default: ${asCode(defaultValue)}` : presence}`,
    markdownOf(comment?.summary),
    ...listed("See", nested),
  ];
}

/** A sentence that links to the sections of the given groups, or none if there are none. */
function listed(introduction: string, owners: readonly Reflection[]): readonly string[] {
  const links = owners.map((one) => `[\`${one.name}\`](${packageOf(one)}.md#${anchorOf(one)})`);
  return links.length === 0 ? [] : [`${introduction} ${links.join(", ")}.`];
}

function markdownOf(parts: readonly CommentDisplayPart[] = []): string {
  return parts
    .map(({ kind, text }) => {
      if (kind === "inline-tag") return `\`${text}\``;
      return kind === "code" ? text : text.replaceAll("<", "&lt;");
    })
    .join("");
}

/** Markdown would read an object as the attributes of its paragraph. */
function asCode(defaultValue: string): string {
  return /^[{["]/.test(defaultValue) && !defaultValue.includes("`")
    ? `\`${defaultValue}\``
    : defaultValue;
}

function reExportsOf(name: string, project: ProjectReflection): ReadonlySet<Reflection> {
  return new Set(
    project
      .getReflectionsByKind(ReflectionKind.Reference)
      .flatMap((one) =>
        one.isReference() && packageOf(one) === name ? one.getTargetReflectionDeep() : [],
      ),
  );
}

/** `RaftOptions` for a type, `createRing()` for a function and `Archive.prune()` for a method. */
function titleOf(owner: Reflection): string {
  if (owner.kindOf(ReflectionKind.Method)) return `${owner.parent?.name}.${owner.name}()`;
  return owner.kindOf(ReflectionKind.Function) ? `${owner.name}()` : owner.name;
}

/** Includes the entry point, because two entry points of a package can export the same name. */
function anchorOf(owner: Reflection): string {
  const [, , ...subpath] = moduleOf(owner).name.split("/");
  return [...subpath, ...titleOf(owner).match(/\w+/g)!].join("-").toLowerCase();
}
