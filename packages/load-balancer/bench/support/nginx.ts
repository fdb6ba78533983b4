import { spawnSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { reportMissingPeer } from "@quorate/bench";
import { startServer } from "@quorate/servers";
import type { Child } from "./child.ts";

/** nginx with one worker in front of a port; undefined, and a word why, where it is not installed. */
export async function startNginx(upstreamPort: number): Promise<Child | undefined> {
  if (spawnSync("nginx", ["-v"]).error) {
    reportMissingPeer("nginx", "not installed (apt-get install nginx-light)");
    return undefined;
  }
  const nginx = await startServer("nginx", async (folder, port) => {
    const file = join(folder, "nginx.conf");
    await writeFile(file, configuration(folder, port, upstreamPort));
    const answers = (): Promise<boolean> => fetch(`http://127.0.0.1:${port}`).then(() => true);
    return { command: ["nginx", "-c", file, "-p", folder], ready: { answers } };
  });
  return { pid: nginx.process.pid ?? 0, port: nginx.port, stop: () => nginx.stop() };
}

function configuration(folder: string, port: number, upstreamPort: number): string {
  return `daemon off; master_process off; worker_processes 1; pid ${folder}/pid;
error_log /dev/null crit;
events { worker_connections 1024; }
http {
  access_log off; keepalive_requests 10000000; client_body_buffer_size 128k;
  client_body_temp_path ${folder}/body; proxy_temp_path ${folder}/proxy;
  fastcgi_temp_path ${folder}/fastcgi; uwsgi_temp_path ${folder}/uwsgi;
  scgi_temp_path ${folder}/scgi;
  upstream only { server 127.0.0.1:${upstreamPort}; keepalive 32; keepalive_requests 10000000; }
  map $http_upgrade $connection_for_upgrade { default upgrade; "" ""; }
  server {
    listen 127.0.0.1:${port};
    location / {
      proxy_pass http://only; proxy_http_version 1.1; proxy_request_buffering off;
      proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $connection_for_upgrade;
      proxy_set_header Host $host; proxy_set_header X-Forwarded-For $remote_addr;
    }
  }
}
`;
}
