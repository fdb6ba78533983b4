import { spawn } from "node:child_process";
import { connect, createServer, type Server } from "node:net";
import { once } from "node:events";
import { tmpdir } from "node:os";
import { describe, expect, it, onTestFinished } from "vitest";
import { freePort, type Ready, ServerProcess, signalTree } from "../src/index.ts";

const NODE = [process.execPath, "-e"];
/** A server that prints a startup line, then its readiness line in two chunks. */
const LISTENING = (port: number): string => `
  const { createServer } = require("node:net");
  process.stdout.write("beginning\\n");
  createServer((socket) => socket.end("yes")).listen(${port}, "127.0.0.1", () => {
    process.stderr.write("I am re");
    setImmediate(() => process.stderr.write("ady\\n"));
  });`;
/** Starts many lasting children, as PostgreSQL does for connections. */
const FORKING = `echo ready; ${"sleep 150 & ".repeat(200)} wait`;

async function answer(port: number): Promise<string> {
  const socket = connect(port, "127.0.0.1");
  const [data] = (await once(socket, "data")) as [Buffer];
  return data.toString();
}

describe("a server's process", () => {
  const ways: readonly (readonly [string, (port: number) => Ready])[] = [
    ["says it", () => ({ says: "I am ready" })],
    ["answers", (port) => ({ answers: async () => (await answer(port)) === "yes" })],
  ];
  it.each(ways)("is ready when it %s; killed, it may be started again", async (_, readyOf) => {
    const port = await freePort();
    const server = new ServerProcess([...NODE, LISTENING(port)], tmpdir(), readyOf(port));
    for (let start = 0; start < 2; start++) {
      await server.start();
      expect(await answer(port)).toBe("yes");
      await server.kill();
      await expect(answer(port)).rejects.toMatchObject({ code: "ECONNREFUSED" });
    }
  });

  it.each([{ says: "ready" }, { answers: async () => false }])(
    "that ends at once is an error with what it said: %o",
    async (ready) => {
      const program = 'process.stderr.write("no such disk"); process.exitCode = 1;';
      const server = new ServerProcess([...NODE, program], tmpdir(), ready);
      await expect(server.start()).rejects.toThrow(/did not start: no such disk/);
      await server.kill();
    },
  );

  it("that is not ready in time is an error, and killed", async () => {
    const other: Server = createServer().listen(0, "127.0.0.1");
    await once(other, "listening");
    const { port } = other.address() as { readonly port: number };
    const program = `require("node:net").connect(${port}, "127.0.0.1")`;
    const connected = once(other, "connection") as Promise<[NodeJS.Socket & { resume(): void }]>;
    const server = new ServerProcess([...NODE, program], tmpdir(), { says: "ready" }, 4_000);
    const failed = expect(server.start()).rejects.toThrow("was not ready within 4000 ms");
    const [socket] = await connected;
    socket.resume();
    socket.on("error", () => {}); // a reset is as good as an end
    await Promise.all([failed, once(socket, "close")]);
    other.close();
  });

  it("that cannot be started is an error", async () => {
    const server = new ServerProcess(["/no/such/program"], tmpdir(), { says: "ready" });
    await expect(server.start()).rejects.toThrow("/no/such/program did not start");
  });
});

describe.skipIf(process.platform === "win32")("a server that forks", () => {
  it("is paused together with the children that it starts meanwhile", async () => {
    const server = new ServerProcess(["sh", "-c", FORKING], tmpdir(), { says: "ready" });
    onTestFinished(() => server.kill());
    await server.start();
    expect(() => server.pause()).not.toThrow();
  });

  it("is killed together with the children that it starts meanwhile", async () => {
    const child = spawn("sh", ["-c", FORKING]);
    await once(child.stdout, "data");
    signalTree(child.pid!, "SIGKILL");
    // A surviving child would keep the pipe open.
    expect(await once(child, "close")).toEqual([null, "SIGKILL"]);
  });
});
