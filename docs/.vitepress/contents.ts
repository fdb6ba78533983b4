import { readdirSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { REPOSITORY } from "./entry-points.ts";

export interface Guide {
  readonly text: string;
  /** URL path of the page. */
  readonly link: string;
}

export interface PackageContents {
  readonly name: string;
  readonly guides: readonly Guide[];
}

export interface Section {
  readonly title: string;
  readonly packages: readonly PackageContents[];
}

const DIRECTORY = join(REPOSITORY, "docs/reference");

/** The packages and their guides in reading order, as `docs/reference/index.md` lists them. */
export function readContents(): readonly Section[] {
  const index = readFileSync(join(DIRECTORY, "index.md"), "utf8");
  const unlisted = [
    ...readdirSync(DIRECTORY).filter((file) => file !== "index.md" && !index.includes(`(${file})`)),
    ...readdirSync(join(REPOSITORY, "packages")).filter((name) => !index.includes(`[\`${name}\`]`)),
  ];
  if (unlisted.length > 0) throw new Error(`docs/reference/index.md omits ${unlisted.join(", ")}`);

  return Array.from(index.matchAll(/^## (.+)\n\n((?:- .+\n)+)/gm), ([, title = "", list = ""]) => ({
    title,
    packages: list.trimEnd().split("\n").map(readPackage),
  }));
}

function readPackage(line: string): PackageContents {
  const [readme, ...guides] = Array.from(
    line.matchAll(/\[(.+?)\]\((.+?)\.md\)/g),
    ([, text = "", path = ""]) => ({ text, link: posix.join("/reference", path) }),
  );
  if (readme === undefined) throw new Error(`No package in "${line}"`);
  return { name: readme.text.replaceAll("`", ""), guides };
}
