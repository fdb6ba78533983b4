/**
 * Generates the API reference from the doc comments, with TypeDoc and the options in `typedoc.json`.
 *
 * TypeDoc writes finished HTML, which VitePress only copies. As Markdown, the reference would be
 * larger than all other pages together, and VitePress would have to compile it.
 */
import { existsSync } from "node:fs";
import { join, posix } from "node:path";
import {
  Application,
  Comment,
  CommentTag,
  type Context,
  Converter,
  type DeclarationReflection,
  KindRouter,
  PageEvent,
  type ProjectReflection,
  ReflectionKind,
  type Router,
  OptionDefaults,
} from "typedoc";
import { PREFIX } from "./addresses.ts";
import { type ApiPage, writeApiPages } from "./api-pages.ts";
import { linkComments } from "./comment-links.ts";
import { readContents } from "./contents.ts";
import {
  entryPointsOf,
  packagesInDependencyOrder,
  PUBLIC_DIRECTORY,
  REPOSITORY,
} from "./entry-points.ts";
import { writeOptionPages } from "./option-pages.ts";

// TypeDoc documents a re-exported name under the first module that exports it.
const entryPoints = packagesInDependencyOrder().flatMap(entryPointsOf);

/** The heading under which the index lists each module. */
const headings = new Map(
  readContents().flatMap(({ title, packages }) =>
    packages.flatMap(({ name }) =>
      entryPointsOf(name).map(({ importPath }) => [importPath, title]),
    ),
  ),
);

const typedoc = await Application.bootstrap({
  options: join(REPOSITORY, "docs/typedoc.json"),
  navigationLinks: { Guides: `${PREFIX}/getting-started` },
  // Knip reads `@alias`, which marks a second export of the same value as intended.
  blockTags: [...OptionDefaults.blockTags, "@alias"],
  excludeTags: [...OptionDefaults.excludeTags, "@alias"],
  entryPoints: entryPoints.map(({ source }) => source),
});
typedoc.converter.on(Converter.EVENT_CREATE_DECLARATION, (context, declaration) => {
  if (declaration.kindOf(ReflectionKind.Module)) registerModule(context, declaration);
});
// A browser does not wrap at a slash, so the narrow outline would break an import path within a word.
typedoc.renderer.on(PageEvent.END, (page) => {
  page.contents &&= page.contents.replaceAll(/(?<=<span>@quorate)\/.*?(?=<\/span>)/g, (path) =>
    path.replaceAll(/\/(?=\w)/g, "/<wbr/>"),
  );
});

const project = await typedoc.convert();
if (project === undefined) throw new Error("TypeDoc could not read the packages");

// The renderer does not expose its router, so a second one computes the same URLs.
const router = new KindRouter(typedoc);
router.buildPages(project);
const pages = apiPages(project, router);
writeOptionPages(project, router);
linkComments(project);
await typedoc.generateDocs(project, join(PUBLIC_DIRECTORY, "api"));
writeApiPages(pages);

const problems = missingPages();
if (problems.length > 0) throw new Error(`Invalid API reference:\n${problems.join("\n")}`);
if (typedoc.logger.hasErrors()) throw new Error("TypeDoc reported errors");

/** Titles a module by its import path, and places it in the index. */
function registerModule(context: Context, module: DeclarationReflection): void {
  const symbol = context.getSymbolFromReflection(module);
  const file = symbol?.valueDeclaration?.getSourceFile().fileName;
  const entryPoint = entryPoints.find(
    ({ source }) => file !== undefined && join(source) === join(file),
  );
  if (entryPoint === undefined) return;
  module.name = entryPoint.importPath;
  const heading = headings.get(module.name) ?? "";
  module.comment ??= new Comment();
  module.comment.blockTags.push(new CommentTag("@group", [{ kind: "text", text: heading }]));
}

/** The pages of all exports and the anchors of their members. A re-export has no page of its own. */
function apiPages(model: ProjectReflection, urls: Router): readonly ApiPage[] {
  const exports = (model.children ?? []).flatMap(({ children = [] }) => children);
  return exports.flatMap((exported) => {
    const symbol = model.getSymbolIdFromReflection(exported);
    if (symbol === undefined || exported.isReference()) return [];
    const file = posix.join("packages", posix.basename(symbol.packageName), symbol.packagePath);
    return [exported, ...(exported.children ?? [])]
      .filter((one) => urls.hasUrl(one))
      .map((one) => ({
        file,
        name: one === exported ? one.name : `${exported.name}.${one.name}`,
        url: `/api/${urls.getFullUrl(one)}`,
      }));
  });
}

function missingPages(): readonly string[] {
  return [...entryPoints.map(({ importPath, page }) => ({ name: importPath, url: page })), ...pages]
    .filter(({ url }) => !existsSync(join(PUBLIC_DIRECTORY, url.replace(/#.*/, ""))))
    .map(({ name, url }) => `${name} has no page at ${url}`);
}
