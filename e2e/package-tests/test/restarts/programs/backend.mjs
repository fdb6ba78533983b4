import { createServer } from "node:http";
import { ports, ready, work } from "./drill.mjs";

createServer(async (request, response) => {
  await work(request.url);
  response.end("ok");
}).listen(ports[3], "127.0.0.1", ready);
