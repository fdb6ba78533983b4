import { once } from "node:events";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { extname, join } from "node:path";
import { fileURLToPath } from "node:url";

export const SITE_DIRECTORY: string = fileURLToPath(
  new URL("../../../docs/.vitepress/dist", import.meta.url),
);
const CONTENT_TYPES: Readonly<Record<string, string>> = {
  ".css": "text/css",
  ".html": "text/html",
  ".js": "text/javascript",
  ".svg": "image/svg+xml",
};

export interface BuiltSite {
  /** The path prefix for which the site was built, such as `/quorate`. It can be empty. */
  readonly prefix: string;
  /** The origin and the prefix. Nothing is served outside it. */
  readonly url: string;
  close(): void;
}

/** Serves the output of `pnpm docs:build` on loopback. `vitepress preview` listens everywhere. */
export async function serveBuiltSite(): Promise<BuiltSite> {
  if (!existsSync(SITE_DIRECTORY)) throw new Error("The site is not built. Run `pnpm docs:build`.");
  const front = await readFile(join(SITE_DIRECTORY, "index.html"), "utf8");
  const [, prefix = ""] = /src="([^"]*)\/assets\/app\./.exec(front) ?? [];
  const server = createServer((request, response) => {
    const { pathname } = new URL(request.url!, "http://127.0.0.1");
    if (!pathname.startsWith(`${prefix}/`)) return void response.writeHead(404).end();
    const page = pathname.endsWith("/") ? `${pathname}index.html` : `${pathname}.html`;
    const file = extname(pathname) === "" ? page : pathname;
    const type = CONTENT_TYPES[extname(file)] ?? "application/octet-stream";
    readFile(join(SITE_DIRECTORY, file.slice(prefix.length))).then(
      (body) => response.writeHead(200, { "content-type": type }).end(body),
      () => response.writeHead(404).end(),
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    prefix,
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}${prefix}`,
    close: () => void server.close(),
  };
}
