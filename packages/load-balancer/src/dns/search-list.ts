import { readFileSync } from "node:fs";
import { hostname } from "node:os";

/** resolv.conf(5) caps `ndots` at this value. */
const MAX_NDOTS = 15;

/**
 * Returns the names to query, in the order that the system's resolver uses (resolv.conf(5)). A name
 * with fewer dots than `ndots` is tried in each search domain first. Any other name is tried
 * unchanged first. A name with a trailing dot is fully qualified. The environment variables
 * LOCALDOMAIN and RES_OPTIONS override the file.
 */
export function searchList(name: string, resolvConf: string): readonly string[] {
  if (name.endsWith(".")) return [name];
  let domains = hostname().split(".").slice(1).join(".");
  let options = "";
  for (const line of resolvConf.split("\n")) {
    const [, keyword, values = ""] = /^\s*(\w+)\s+(.*)$/.exec(line) ?? [];
    if (keyword === "search" || keyword === "domain") domains = values;
    if (keyword === "options") options += ` ${values}`;
  }
  domains = process.env["LOCALDOMAIN"] ?? domains;
  options += ` ${process.env["RES_OPTIONS"] ?? ""}`;
  const ndots = Number([...options.matchAll(/\sndots:(\d+)/g)].at(-1)?.[1] ?? 1);
  const inDomains = domains
    .split(/\s+/)
    .map((domain) => domain.replace(/\.$/, ""))
    .filter((domain) => domain !== "")
    .map((domain) => `${name}.${domain}`);
  const dots = name.split(".").length - 1;
  return dots >= Math.min(ndots, MAX_NDOTS) ? [name, ...inDomains] : [...inDomains, name];
}

/** Returns the contents of /etc/resolv.conf, or "" if it cannot be read, as on Windows. */
export function systemResolvConf(): string {
  try {
    return readFileSync("/etc/resolv.conf", "utf8");
  } catch {
    return "";
  }
}
