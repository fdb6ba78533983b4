import { createServer } from "node:http";
import { ports, ready, record, work } from "./drill.mjs";

createServer(async ({ url = "", headers }, response) => {
  const key = String(headers["idempotency-key"] ?? url);
  await work(`${url}/${key}`);
  if (url === "/charge") record("done", /order:[^/]+/.exec(decodeURIComponent(key))[0]);
  if (url === "/sweep") record("done", `sweep:${key}`);
  if (url === "/cancel") record("failed", key, "the saga was compensated");
  response.end("ok");
}).listen(ports[2], "127.0.0.1", ready);
