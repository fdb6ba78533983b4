/** The path under which the site is served, such as `/quorate`. It is empty at the root of a host. */
export const PREFIX: string = (process.env["SITE_PREFIX"] ?? "").replace(/\/$/, "");

const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: repository } = process.env;

/** Known only in a build by GitHub Actions, which sets these variables. */
export const REPOSITORY_URL: string | undefined =
  server && repository ? `${server}/${repository}` : undefined;

/** The pages whose documents are below the top directory of their package. */
export const NESTED_PAGES: Readonly<Record<string, string>> = {
  "packages/reference-cluster/recipe/README.md": "recipe.md",
  "packages/replication/src/replicate/DESIGN.md": "design/replicate.md",
};
