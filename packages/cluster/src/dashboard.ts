/**
 * A page about a cluster, and what it tells of processes that fail.
 *
 * @packageDocumentation
 */
import { checkPackageFile, moduleUrl } from "@quorate/runtime/package-files";
import { createHash } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { extname, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { ClusterError } from "./cluster-error.ts";

export { listed, type Outage, seconds, type Succession } from "./gateway/core/outages.ts";
export { type Drill, DRILLS, Drills } from "./gateway/drills.ts";
export { type LeadsReport, OutageLog } from "./gateway/outage-log.ts";
export { isFromOwnPage } from "./gateway/own-page.ts";

/** A page about a cluster. */
export interface DashboardOptions {
  /** Of the window, as text. @default "Quorate" */
  readonly title?: string;
  /** With the page's own modules and styles, which are all served. */
  readonly folder?: URL;
  /** The module of the folder that the page runs; unless given, one with the panels for any cluster. */
  readonly module?: string;
  /** Where the page is. @default "/" */
  readonly path?: string;
  /** Where its files are, with a slash at the end. @default "/dashboard/" */
  readonly filesPath?: string;
}

/** How a server answers a GET. */
export interface PageFile {
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

/** Seen from `src` and from `dist` alike. */
const FRAME = new URL("../page/", moduleUrl(import.meta.url));
/** Three nodes, two of them lit: a quorum. */
const ICON = `data:image/svg+xml,${encodeURIComponent(
  `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32" fill="#3451b2"><circle cx="16" cy="8" r="6"/><circle cx="8" cy="23" r="6"/><circle cx="24" cy="23" r="6" opacity=".3"/></svg>`,
)}`;
/** The libraries under the frame, by the names that its modules import them by. */
const LIBRARIES = { "lit-html": "lit-html", uplot: "uplot/dist/uPlot.esm.js" };
const LIBRARY_STYLE = "uplot/dist/uPlot.min.css";
/** What the frame is imported as: from the package of its own, and from the one package. */
const FRAME_NAMES = ["@quorate/cluster/page", "quorate/cluster/page"];
const TYPES: Readonly<Record<string, string>> = {
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
};

/**
 * The page, and all that it loads, by path: for whatever server there is. Nothing comes from another site, and
 * nothing runs but the files of the two folders.
 */
export async function dashboardFiles({
  title = "Quorate",
  folder,
  module = "frame/cluster-page.js",
  path = "/",
  filesPath = "/dashboard/",
}: DashboardOptions = {}): Promise<ReadonlyMap<string, PageFile>> {
  checkPackageFile(
    new URL("cluster-page.js", FRAME),
    (message) => new ClusterError("invalid-option", message),
  );
  const files = new Map<string, PageFile>();
  const add = async (name: string, from: URL | string): Promise<string> => {
    const type = TYPES[extname(name)] ?? "application/octet-stream";
    const at = posix.join(filesPath, name);
    files.set(at, { headers: headersOf(type), body: await readFile(from) });
    return at;
  };
  const { resolve } = createRequire(FRAME);
  const imports: Record<string, string> = {};
  for (const [name, file] of Object.entries(LIBRARIES)) {
    imports[name] = await add(`libraries/${name}.js`, resolve(file));
  }
  const styles = [await add("libraries/uplot.css", resolve(LIBRARY_STYLE))];
  const folders: [string, URL][] = [["frame/", FRAME]];
  if (folder) folders.push(["", folder]);
  for (const [prefix, from] of folders) {
    for (const name of await readdir(fileURLToPath(from))) {
      const at = await add(`${prefix}${name}`, new URL(name, from));
      if (name.endsWith(".css")) styles.push(at);
    }
  }
  for (const name of FRAME_NAMES) imports[name] = posix.join(filesPath, "frame/index.js");
  files.set(path, pageOf(title, posix.join(filesPath, module), styles, imports));
  return files;
}

function pageOf(
  title: string,
  module: string,
  styles: readonly string[],
  imports: Readonly<Record<string, string>>,
): PageFile {
  const map = JSON.stringify({ imports });
  const links = styles.map((at) => `<link rel="stylesheet" href="${at}">`).join("\n");
  const page = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${title.replaceAll("&", "&amp;").replaceAll("<", "&lt;")}</title>
<link rel="icon" href="${ICON}">
${links}
<script type="importmap">${map}</script>
<script type="module" src="${module}"></script>
</head>
<body><noscript>This page needs JavaScript.</noscript></body>
</html>
`;
  const hash = createHash("sha256").update(map).digest("base64");
  const policy = [
    "default-src 'none'",
    `script-src 'self' 'sha256-${hash}'`,
    "style-src 'self'",
    "img-src data:",
    "connect-src 'self'",
    ...["base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'"],
  ];
  return {
    headers: {
      ...headersOf("text/html; charset=utf-8"),
      "content-security-policy": policy.join("; "),
      "referrer-policy": "no-referrer",
    },
    body: Buffer.from(page),
  };
}

function headersOf(type: string): Readonly<Record<string, string>> {
  return {
    "content-type": type,
    "cache-control": "no-cache",
    "x-content-type-options": "nosniff",
  };
}
