import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { checkPeerVersion } from "../src/peer-version.ts";

/** Returns the warnings of a package in an app that has `version` of `peer`. */
function warningsWith(peer, version) {
  const app = mkdtempSync(join(tmpdir(), "quorate-peer-"));
  const emit = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => (emit.mockRestore(), rmSync(app, { recursive: true })));
  const directory = join(app, "node_modules", peer);
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, "package.json"), JSON.stringify({ version, exports: {} }));
  checkPeerVersion(peer, pathToFileURL(join(app, "node_modules/quorate/dist/a.js")).href);
  return emit.mock.calls.map(([message]) => message);
}

describe("an optional peer", () => {
  it.each([
    ["@platformatic/kafka", "2.20.0"],
    ["@platformatic/kafka", "2.100.0"],
    ["hyparquet-writer", "0.17.9"],
    ["undici", "8.0.0-rc.1"],
  ])("%s %s is accepted silently", (peer, version) => {
    expect(warningsWith(peer, version)).toEqual([]);
  });

  it.each([
    ["@platformatic/kafka", "2.4.0", ">=2.20 <3"],
    ["hyparquet-writer", "0.18.0", ">=0.17 <0.18"],
    ["undici", "7.16.0", ">=8 <9"],
    ["ws", "9.0.0", ">=8.12 <9"],
  ])("%s %s gives a warning with the command that installs %s", (peer, version, range) => {
    expect(warningsWith(peer, version)).toEqual([
      expect.stringMatching(`^${peer} ${version} is installed.*npm install "${peer}@${range}"$`),
    ]);
  });

  it("is not checked in a bundle", () => {
    const emit = vi.spyOn(process, "emitWarning");
    onTestFinished(() => emit.mockRestore());
    checkPeerVersion("ws", undefined);
    checkPeerVersion("ws", pathToFileURL(join(tmpdir(), "bundle.mjs")).href);
    expect(emit).not.toHaveBeenCalled();
  });
});
