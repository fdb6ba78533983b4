import { checkPackageFile, moduleUrl } from "@quorate/runtime/package-files/internal";
import { createHash } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { extname, join, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { ClusterError } from "./cluster-error.ts";

/** Options for `dashboardFiles`. */
export interface DashboardOptions {
  /** The page's title, as plain text. @default "Quorate" */
  readonly title?: string;
  /** A directory of custom modules and styles. All files directly in it are served. */
  readonly directory?: URL;
  /** The entry module in `directory`. By default, the page shows the standard panels. */
  readonly module?: string;
  /** URL path of the page. @default "/" */
  readonly path?: string;
  /** The prefix that the server adds to all paths, including those that the page calls. @internal */
  readonly prefix?: string;
}

/** The response to a GET request for one of the dashboard's files. */
export interface PageFile {
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

/** URL prefix of the page's files. */
const FILES_PATH = "/dashboard/";
/** The built-in page modules. The relative path is the same from `src` and `dist`. */
const FRAME = new URL("../page/", moduleUrl(import.meta.url));
/** Three nodes, two of them lit: a quorum. */
const ICON = `data:image/svg+xml,${encodeURIComponent(
  `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32" fill="#3451b2"><circle cx="16" cy="8" r="6"/><circle cx="8" cy="23" r="6"/><circle cx="24" cy="23" r="6" opacity=".3"/></svg>`,
)}`;
/** Third-party browser libraries, by import specifier. */
const LIBRARIES = { "lit-html": "lit-html", uplot: "uplot/dist/uPlot.esm.js" };
const LIBRARY_STYLE = "uplot/dist/uPlot.min.css";
/** Import specifiers of the built-in modules, in this package and in the all-in-one package. */
const FRAME_NAMES = ["@quorate/cluster/page", "quorate/cluster/page"];
const TYPES: Readonly<Record<string, string>> = {
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
};

/**
 * Loads the page and all its files, keyed by URL path, for use with any HTTP server. The page's
 * Content-Security-Policy allows only these files.
 */
export async function dashboardFiles({
  title = "Quorate",
  directory,
  module = "frame/cluster-page.js",
  path = "/",
  prefix = "",
}: DashboardOptions = {}): Promise<ReadonlyMap<string, PageFile>> {
  checkPackageFile(
    new URL("cluster-page.js", FRAME),
    (message) => new ClusterError("invalid-option", message),
  );
  const files = new Map<string, PageFile>();
  const add = async (name: string, from: URL | string): Promise<string> => {
    const type = TYPES[extname(name)] ?? "application/octet-stream";
    const at = posix.join(FILES_PATH, name);
    files.set(at, { headers: headersOf(type), body: await readFile(from) });
    return prefix + at;
  };
  const { resolve } = createRequire(FRAME);
  const imports: Record<string, string> = {};
  for (const [name, file] of Object.entries(LIBRARIES)) {
    imports[name] = await add(`libraries/${name}.js`, resolve(file));
  }
  const styles = [await add("libraries/uplot.css", resolve(LIBRARY_STYLE))];
  const directories: [string, URL][] = [["frame/", FRAME]];
  if (directory) directories.push(["", directory]);
  for (const [subdirectory, from] of directories) {
    for (const entry of await readdir(fileURLToPath(from), { withFileTypes: true })) {
      if (entry.isDirectory()) continue;
      const { name } = entry;
      const at = await add(subdirectory + name, join(fileURLToPath(from), name));
      if (name.endsWith(".css")) styles.push(at);
    }
  }
  for (const name of FRAME_NAMES) imports[name] = posix.join(prefix, FILES_PATH, "frame/index.js");
  files.set(path, pageOf(title, prefix, posix.join(prefix, FILES_PATH, module), styles, imports));
  return files;
}

function pageOf(
  title: string,
  prefix: string,
  module: string,
  styles: readonly string[],
  imports: Readonly<Record<string, string>>,
): PageFile {
  const map = JSON.stringify({ imports });
  const links = styles.map((at) => `<link rel="stylesheet" href="${at}">`).join("\n");
  const page = `<!doctype html>
<html lang="en" data-prefix="${prefix}">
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
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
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
