import { posix } from "node:path";

/** A link or an image that refers to another file of the repository. */
export interface Link {
  readonly isImage: boolean;
  readonly text: string;
  /** The path from the repository's root. */
  readonly target: string;
  /** `#heading`, or empty. */
  readonly anchor: string;
}

/** Code is matched too, so that brackets inside it are not taken for links. */
const CODE_OR_LINK = /```[^]*?```|`[^`\n]*`|(!?)\[((?:[^[\]]|\[[^[\]]*\])*)\]\(([^)\s]+)\)/g;

/**
 * Replaces each relative link of a page with the Markdown that `replace` returns.
 *
 * @param path The page's path from the repository's root.
 */
export function replaceLinks(path: string, page: string, replace: (link: Link) => string): string {
  return page.replaceAll(CODE_OR_LINK, (match, mark: string, text: string, href?: string) => {
    if (href === undefined || /^([a-z]+:|#)/.test(href)) return match;
    const [file = ""] = href.split("#");
    return replace({
      isImage: mark === "!",
      text: replaceLinks(path, text, replace), // The text can be an image.
      target: posix.join(posix.dirname(path), file),
      anchor: href.slice(file.length),
    });
  });
}

/** The Markdown of `link`, with `file` as its destination. */
export function linkTo(file: string, { isImage, text, anchor }: Link): string {
  return `${isImage ? "!" : ""}[${text}](${file}${anchor})`;
}

/** The files that a page links to, as paths from the repository's root. */
export function linkTargets(path: string, page: string): readonly string[] {
  const targets: string[] = [];
  replaceLinks(path, page, ({ target }) => {
    targets.push(target);
    return "";
  });
  return targets;
}
