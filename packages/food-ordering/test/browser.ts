import { execFileSync } from "node:child_process";
import { type Browser, chromium, type Page } from "playwright-core";

/** The browser on the PATH; undefined where there is none. */
export const CHROMIUM: string | undefined = [
  ...["chromium", "chromium-browser", "google-chrome"].flatMap(pathOf),
].at(0);
/** For the title of what needs it. */
export const WHERE_CHROMIUM = CHROMIUM ? "in Chromium" : "in Chromium (left out: none on the PATH)";

/** It asks nobody but the pages of the test. */
const QUIET = [
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-gpu",
  "--disable-quic",
  "--disable-sync",
];

export function launch(): Promise<Browser> {
  return chromium.launch({ executablePath: CHROMIUM!, args: QUIET });
}

/** What the page complains of, such as scripts that its policy forbids. */
export function complaintsOf(page: Page): readonly string[] {
  const complaints: string[] = [];
  page.on("pageerror", (error) => complaints.push(error.message));
  page.on("console", (message) => {
    if (message.type() === "error") complaints.push(message.text());
  });
  return complaints;
}

function pathOf(command: string): string[] {
  try {
    return [execFileSync("which", [command], { encoding: "utf8" }).trim()];
  } catch {
    return [];
  }
}
