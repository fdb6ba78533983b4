import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";

const SCRIPT = join(import.meta.dirname, "exiting-script.mjs");

/** The script's session lasts an hour, so a script that waits for it times out. */
export function exitCase(client: string, port: () => number): void {
  it(`${client}: a script stays alive for its locks, and exits once it has closed its client`, async ({
    signal,
  }) => {
    const values = [SCRIPT, client, String(port())];
    const { stdout } = await promisify(execFile)(process.execPath, values, { signal });
    expect(stdout).toBe("done\n");
  });
}
