import { type StartedServer, startServer } from "./start-server.ts";

/** Starts a Redis server that syncs each write before it responds, so a restart loses nothing. */
export function startRedis(extraArguments: readonly string[]): Promise<StartedServer> {
  return startServer("redis", (directory, port) => {
    const address = ["--bind", "127.0.0.1", "--port", String(port)];
    const durability = ["--appendonly", "yes", "--appendfsync", "always", "--save", ""];
    return {
      command: ["redis-server", ...address, "--dir", directory, ...durability, ...extraArguments],
      ready: { says: "Ready to accept connections" },
    };
  });
}
