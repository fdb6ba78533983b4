import { existsSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { type Launch, startServer } from "../src/index.ts";

/** Listens until it is killed. */
function program(port: number): Launch {
  const listen = `require("node:net").createServer().listen(${port}, "127.0.0.1", () => {
    console.log("ready");
  });`;
  return { command: [process.execPath, "-e", listen], ready: { says: "ready" } };
}

describe("a server with a folder of its own", () => {
  it("has its folder until it is stopped", async () => {
    let directory = "";
    const server = await startServer("test", (given, port) => {
      directory = given;
      return program(port);
    });
    expect(existsSync(directory)).toBe(true);
    await server.stop();
    expect(existsSync(directory)).toBe(false);
  });

  it("that does not start leaves nothing", async () => {
    let directory = "";
    const started = startServer("test", (given) => {
      directory = given;
      return { command: [process.execPath, "-e", ""], ready: { says: "ready" } };
    });
    await expect(started).rejects.toThrow("did not start");
    expect(existsSync(directory)).toBe(false);
  });
});
