import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { hasProgram, startServer } from "@quorate/servers";
import { beforeEach, describe, onTestFinished } from "vitest";
import { proxyCases } from "./proxy-cases.ts";

async function accepts(port: number): Promise<boolean> {
  const socket = connect({ host: "127.0.0.1", port });
  const [{ status }] = await Promise.allSettled([once(socket, "connect")]);
  socket.destroy();
  return status === "fulfilled";
}

/** Only the addresses, and what keeps each program in the foreground and in its directory. */
const PROXIES = {
  nginx: {
    flags: ["-e", "stderr", "-c"],
    config: (port, upstreamPort, directory) => `
      include /etc/nginx/modules-enabled/*stream.conf;
      daemon off; master_process off; pid ${join(directory, "nginx.pid")};
      events {}
      stream { server { listen 127.0.0.1:${port}; proxy_pass 127.0.0.1:${upstreamPort}; } }`,
  },
  haproxy: {
    flags: ["-db", "-f"],
    config: (port, upstreamPort) => `
      listen quorate
        bind 127.0.0.1:${port}
        server node 127.0.0.1:${upstreamPort}\n`,
  },
};

describe.each(Object.keys(PROXIES))("through %s with its defaults", (program) => {
  beforeEach(({ skip }) => skip(!hasProgram(program), `${program} is not installed`));

  proxyCases(async (upstreamPort) => {
    const { flags, config } = PROXIES[program];
    const proxy = await startServer(program, (directory, port) => {
      const file = join(directory, "proxy.conf");
      writeFileSync(file, config(port, upstreamPort, directory));
      return { command: [program, ...flags, file], ready: { answers: () => accepts(port) } };
    });
    onTestFinished(() => proxy.stop());
    return proxy.port;
  });
});
