import { spawnSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { reportMissingPeer } from "@quorate/bench";
import { startServer } from "@quorate/servers";
import type { Child } from "./child.ts";

/** Whether nginx is installed. Reports it as missing if not. */
export function hasNginx(): boolean {
  if (!spawnSync("nginx", ["-v"]).error) return true;
  reportMissingPeer("nginx", "not installed (apt-get install nginx-light)");
  return false;
}

/** Starts nginx with one worker as a proxy for a port. Reports it as missing if not installed. */
export async function startNginx(upstreamPort: number): Promise<Child | undefined> {
  return hasNginx() ? startNginxWith((port) => proxyToOne(port, upstreamPort)) : undefined;
}

/** Starts nginx with one worker. `directives` returns the upstream and server blocks for its port. */
export async function startNginxWith(directives: (port: number) => string): Promise<Child> {
  const nginx = await startServer("nginx", async (directory, port) => {
    const file = join(directory, "nginx.conf");
    await writeFile(file, configuration(directory, directives(port)));
    const responds = (): Promise<boolean> => fetch(`http://127.0.0.1:${port}`).then(() => true);
    return { command: ["nginx", "-c", file, "-p", directory], ready: { answers: responds } };
  });
  return { pid: nginx.process.pid ?? 0, port: nginx.port, stop: () => nginx.stop() };
}

function configuration(directory: string, directives: string): string {
  return `daemon off; master_process off; worker_processes 1; pid ${directory}/pid;
error_log /dev/null crit;
events { worker_connections 1024; }
http {
  access_log off; keepalive_requests 10000000; client_body_buffer_size 128k;
  client_body_temp_path ${directory}/body; proxy_temp_path ${directory}/proxy;
  fastcgi_temp_path ${directory}/fastcgi; uwsgi_temp_path ${directory}/uwsgi;
  scgi_temp_path ${directory}/scgi;
${directives}
}
`;
}

function proxyToOne(port: number, upstreamPort: number): string {
  return `
  upstream only { server 127.0.0.1:${upstreamPort}; keepalive 32; keepalive_requests 10000000; }
  map $http_upgrade $connection_for_upgrade { default upgrade; "" ""; }
  server {
    listen 127.0.0.1:${port};
    location / {
      proxy_pass http://only; proxy_http_version 1.1; proxy_request_buffering off;
      proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $connection_for_upgrade;
      proxy_set_header Host $host; proxy_set_header X-Forwarded-For $remote_addr;
    }
  }`;
}
