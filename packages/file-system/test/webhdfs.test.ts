import { once } from "node:events";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { systemClock } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { request } from "undici";
import { expect, it, onTestFinished, vi } from "vitest";
import { serveWebHdfs } from "../src/webhdfs/serve-webhdfs.ts";
import { bytesOf, inMemory, namesIn } from "./fixtures.ts";

/** Files in these tests are small enough to need no storage node. */
async function startServer(options = {}) {
  const { fs } = await inMemory(0);
  const server = await serveWebHdfs(fs, { port: 0, ...options });
  onTestFinished(() => server.close());
  const send = (method, target, init = {}) =>
    fetch(`${server.url}/webhdfs/v1${target}`, { method, ...init });
  const getJson = async (target) => (await send("GET", target)).json();
  return { ...server, fs, send, getJson };
}

/** Opens a connection, and returns a function that writes to it and waits for a response. */
function rawConnection(port) {
  const socket = connect(port, "127.0.0.1").on("error", () => {});
  onTestFinished(() => void socket.destroy());
  const exchange = async (bytes) => {
    socket.write(bytes);
    return String(await once(socket, "data"));
  };
  return { socket: socket.setNoDelay(), exchange };
}

function head(method, target, ...headers) {
  return [`${method} /webhdfs/v1${target} HTTP/1.1`, "Host: localhost", ...headers, "", ""].join(
    "\r\n",
  );
}

/** Starts an upload, and resolves when the server is waiting for its body. */
async function startUpload(port, path, length) {
  const connection = rawConnection(port);
  const headers = ["Expect: 100-continue", `Content-Length: ${length}`];
  const response = await connection.exchange(
    head("PUT", `${path}?op=CREATE&data=true`, ...headers),
  );
  expect(response).toContain("100 Continue");
  return connection;
}

it("decodes a path once, and accepts parameters in any case", async () => {
  const { fs, send, getJson, port } = await startServer();
  const name = "a+b %41 ü:?";
  const path = "/a+b%20%2541%20%C3%BC:%3F";
  const query = "op=create&Overwrite=True&permission=0600&user.name=ada&other=1";
  const created = await send("PUT", `${path}?${query}`, { body: "hello" });
  expect(created.status).toBe(201);
  expect(created.headers.get("location")).toBe(
    `webhdfs://127.0.0.1:${port}/${encodeURIComponent(name)}`,
  );
  await send("POST", `${path}?op=APPEND`, { body: " world" });
  expect(await namesIn(fs, "/")).toEqual([name]);
  expect(await (await send("GET", `${path}?op=OPEN&offset=4&length=99`)).text()).toBe("o world");
  expect((await getJson("/?op=LISTSTATUS")).FileStatuses.FileStatus).toMatchObject([
    { pathSuffix: name, owner: "ada", permission: "600", length: 11 },
  ]);
});

it("accepts raw UTF-8 in every request line of a connection, and never alters a body", async () => {
  const { fs, port } = await startServer();
  const body = head("GET", "/文件?op=OPEN");
  const length = Buffer.byteLength(body);
  const { socket, exchange } = await startUpload(port, "/café", length);
  expect(await exchange(body)).toContain("201 Created");

  const chunked = head("POST", "/café?op=APPEND&data=true", "Transfer-Encoding: chunked");
  expect(await exchange(`${chunked}2\r\né\r\n0\r\n\r\n`)).toContain("200 OK");

  // A request on another connection separates the two packets, which split a character.
  const rename = Buffer.from(head("PUT", "/café?op=RENAME&destination=/文件😀"));
  const middle = rename.indexOf("文") + 1;
  socket.write(rename.subarray(0, middle));
  await rawConnection(port).exchange(head("GET", "/?op=GETFILESTATUS"));
  expect(await exchange(rename.subarray(middle))).toContain('{"boolean":true}');

  expect(await exchange(head("GET", "/文件😀?op=OPEN"))).toContain(encodeURIComponent("文件😀"));
  expect(String(await fs.readFile("/文件😀"))).toBe(`${body}é`);
});

it("never alters the body of a pipelined request", async () => {
  const { fs, port } = await startServer();
  const { exchange } = rawConnection(port);
  const upload = head("PUT", "/f?op=CREATE&data=true", "Content-Length: 2");
  await exchange(head("GET", "/?op=GETHOMEDIRECTORY") + upload);
  expect(await exchange("é")).toContain("201 Created");
  expect(String(await fs.readFile("/f"))).toBe("é");
});

it.each(["OPEN", "GETFILECHECKSUM"])("redirects %s once, as HDFS does", async (op) => {
  const { fs, send, getJson } = await startServer();
  await fs.writeFile("/a#\\b", "soup");
  const target = `/a%23%5Cb?op=${op}`;
  const first = await send("GET", target, { redirect: "manual" });
  expect([first.status, await first.text()]).toEqual([307, ""]);
  const location = first.headers.get("location");
  expect(await getJson(`${target}&noredirect=true`)).toEqual({ Location: location });
  expect((await fetch(location, { redirect: "manual" })).status).toBe(200);
});

it("reports the checksums that HDFS 3.4.2 reports for the same contents", async () => {
  const { fs, getJson } = await startServer();
  for (const [length, bytes] of [
    [0, "00000000000000000000000070bc8f4b72a86921468bf8e8441dce5100000000"],
    [700, "00000200000000000000000092bdabaea67d8358a0036384a698a63700000000"],
  ]) {
    await fs.writeFile("/f", bytesOf(length));
    expect((await getJson("/f?op=GETFILECHECKSUM")).FileChecksum.bytes).toBe(bytes);
  }
});

it.each([{ redirectReads: false }, { origin: "https://files.example" }])(
  "serves a local read directly with %o",
  async (options) => {
    const { fs, send } = await startServer(options);
    await fs.writeFile("/f", "soup");
    expect(await (await send("GET", "/f?op=OPEN", { redirect: "manual" })).text()).toBe("soup");
  },
);

it("closes the connection instead of sending an error that fsspec would take for data", async () => {
  const { fs, send } = await startServer();
  await fs.writeFile("/f", "soup");
  const init = { redirect: "manual", headers: { "user-agent": "python-requests/2.32" } };
  const first = await send("GET", "/f?offset=0&op=OPEN&user.name=ada", init);
  await fs.remove("/f");
  const location = first.headers.get("location");
  await expect(fetch(location, init)).rejects.toThrow("fetch failed");
  expect((await fetch(location)).status).toBe(404);
  expect((await send("GET", "/f?op=OPEN", init)).status).toBe(404);
});

it("lists a directory of more than one page, completely and in batches", async () => {
  const { fs, getJson } = await startServer();
  await Promise.all(Array.from({ length: 1_002 }, (_, at) => fs.writeFile(`/${1_000 + at}`, "")));
  expect((await getJson("/?op=LISTSTATUS")).FileStatuses.FileStatus).toHaveLength(1_002);
  const { DirectoryListing } = await getJson("/?op=LISTSTATUS_BATCH&startAfter=1000");
  expect(DirectoryListing.remainingEntries).toBe(1);
});

it("accepts two paths of the maximum length in one request", async () => {
  const { getJson } = await startServer();
  const path = `/${"文".repeat(85)}`.repeat(60);
  const { RemoteException } = await getJson(`${path}?op=GETFILESTATUS&destination=${path}`);
  expect(RemoteException.exception).toBe("FileNotFoundException");
});

it("summarizes a directory although a subdirectory is removed concurrently", async () => {
  const { fs, getJson } = await startServer();
  await fs.writeFile("/a/f", "1");
  await fs.writeFile("/b/f", "22");
  const list = fs.list.bind(fs);
  fs.list = async function* (path) {
    if (path.endsWith("a")) await fs.remove("/a", { recursive: true });
    yield* list(path);
  };
  expect((await getJson("/?op=GETCONTENTSUMMARY")).ContentSummary.length).toBe(2);
});

it("discards a file whose client disconnects during the upload", async () => {
  const { fs, port } = await startServer();
  const writeFile = fs.writeFile.bind(fs);
  const written = new Promise(
    (resolve) => (fs.writeFile = (...args) => writeFile(...args).then(resolve, resolve)),
  );
  const { socket } = await startUpload(port, "/f", 1_000);
  socket.end(Buffer.alloc(500));
  expect(await written).toBeInstanceOf(Error);
  expect(await namesIn(fs, "/")).toEqual([]);
});

it("lets an upload finish during stop, up to drainTimeoutMs", async () => {
  const patient = await startServer({ drainTimeoutMs: 600_000 });
  const { exchange } = await startUpload(patient.port, "/f", 4);
  const stopped = patient.stop();
  expect(await exchange("soup")).toContain("201 Created");
  await stopped;

  const impatient = await startServer({ drainTimeoutMs: 1 });
  await startUpload(impatient.port, "/f", 4);
  await impatient.stop();
  expect(await namesIn(impatient.fs, "/")).toEqual([]);
});

it("serves a reused connection during stop, and asks its client to leave", async () => {
  const server = await startServer();
  // Time stands still, so that a stall does not use up the time that an idle connection gets.
  using _ = vi.spyOn(systemClock, "now").mockReturnValue(systemClock.now());
  const { socket, exchange } = rawConnection(server.port);
  expect(await exchange(head("GET", "/?op=GETFILESTATUS"))).toContain("Connection: keep-alive");
  const upload = await startUpload(server.port, "/f", 4);
  const stopped = server.stop();
  socket.write(head("PUT", "/d?op=MKDIRS"));
  expect(await text(socket)).toMatch(/200 OK.*Connection: close/s);
  expect(await upload.exchange("soup")).toMatch(/201 Created.*Connection: close/s);
  await stopped;
});

const QUICK = head("GET", "/?op=GETHOMEDIRECTORY");

/** Starts a server in virtual time, with two connections that have been used once. */
async function startWithClients() {
  const clock = new VirtualClock();
  const spies = [
    vi.spyOn(systemClock, "now").mockImplementation(() => clock.now()),
    vi.spyOn(systemClock, "setTimer").mockImplementation((ms, fire) => clock.setTimer(ms, fire)),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
  // Stands in for a file system, whose store would run on the same clock.
  const fs = new Proxy({}, { get: () => async (_path, body) => body && text(body) });
  const server = await serveWebHdfs(fs, { port: 0 });
  onTestFinished(() => server.close());
  const clients = [rawConnection(server.port), rawConnection(server.port)];
  for (const { exchange } of clients) await exchange(QUICK);
  return { port: server.port, stop: () => server.stop(), clock, clients };
}

it.each([
  [100, 0],
  [0, 100],
])("stops a server that has been idle for %i ms after %i ms", async (idleMs, waitMs) => {
  const { stop, clock } = await startWithClients();
  await clock.advance(idleMs);
  const stopped = stop();
  await clock.advance(waitMs);
  await expect(stopped).resolves.toBeUndefined();
});

it.each([0, 500])("serves busy clients after an upload that ends %i ms into a stop", async (ms) => {
  const { port, stop, clock, clients } = await startWithClients();
  const upload = await startUpload(port, "/f", 4);
  const stopped = stop();
  await clock.advance(ms);
  upload.socket.write("soup");
  expect(await text(upload.socket)).toContain("201 Created");
  for (const { socket } of clients) {
    await clock.advance(99);
    socket.write(QUICK);
    expect(await text(socket)).toMatch(/200 OK.*Connection: close/s);
  }
  await stopped;
});

it("closes idle connections after one second of a stop, although an upload continues", async () => {
  const { port, stop, clock, clients } = await startWithClients();
  const upload = await startUpload(port, "/f", 4);
  const stopped = stop();
  await Promise.all([once(clients[0].socket, "close"), clock.advance(1_000)]);
  expect(await upload.exchange("soup")).toContain("201 Created");
  await stopped;
});

it("closes a connection that stays idle during stop, and warns only of a request that it cuts", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const patient = await startServer({ drainTimeoutMs: 600_000 });
  await rawConnection(patient.port).exchange(head("GET", "/?op=GETFILESTATUS"));
  await patient.stop();
  const immediate = await startServer({ drainTimeoutMs: 0 });
  await startUpload(immediate.port, "/f", 4);
  await immediate.stop();
  expect(warn).not.toHaveBeenCalled();

  const impatient = await startServer({ drainTimeoutMs: 1 });
  await startUpload(impatient.port, "/f", 4);
  await impatient.stop();
  expect(warn).toHaveBeenCalledExactlyOnceWith(
    expect.stringMatching(/requests: 1.*drainTimeoutMs/),
    expect.objectContaining({ code: "QUORATE_DRAIN_INCOMPLETE" }),
  );
});

it("responds with the status and exception class of HDFS, and changes nothing", async () => {
  const { fs, send } = await startServer();
  await fs.writeFile("/d/f", "1");
  for (const [line, status, exception] of [
    ["GET /none?op=LISTSTATUS", 404, "FileNotFoundException"],
    ["GET /d?op=OPEN", 404, "FileNotFoundException"],
    ["GET /d/f?op=OPEN&offset=-1", 400, "IllegalArgumentException"],
    ["GET /d/f?op=OPEN&offset=2", 403, "EOFException"],
    ["GET /d/f?op=GETFILEBLOCKLOCATIONS&length=-1", 400, "IllegalArgumentException"],
    ["GET /d/f?op=GETXATTRS&xattr.name=user.a", 403, "IOException"],
    ["GET /%zz?op=OPEN", 400, "IllegalArgumentException"],
    ["GET /d?op=DELETE", 400, "IllegalArgumentException"],
    ["PUT /d/f?op=CREATE", 403, "FileAlreadyExistsException"],
    ["PUT /d/f?op=CREATE&createflag=no_overwrite", 403, "FileAlreadyExistsException"],
    ["PUT /d/f?op=RENAME&destination=/caf%E9", 400, "IllegalArgumentException"],
    ["PUT /d/f/g?op=MKDIRS", 403, "ParentNotDirectoryException"],
    ["POST /d/f?op=TRUNCATE", 400, "IllegalArgumentException"],
    ["DELETE /d?op=DELETE", 403, "PathIsNotEmptyDirectoryException"],
  ]) {
    const response = await send(...line.split(" "));
    const { RemoteException } = await response.json();
    expect([response.status, RemoteException?.exception], line).toEqual([status, exception]);
  }
  expect(String(await fs.readFile("/d/f"))).toBe("1");
});

it("redirects to its proxy, and rejects web pages and other host names", async () => {
  const { fs, url } = await startServer({ origin: "https://files.example" });
  await fs.writeFile("/f", "soup");
  for (const [method, op] of Object.entries({ PUT: "CREATE", GET: "OPEN" })) {
    const send = (headers) => request(`${url}/webhdfs/v1/f?op=${op}`, { method, headers });
    expect((await send({ host: "files.example" })).headers.location).toBe(
      `https://files.example/webhdfs/v1/f?op=${op}&data=true`,
    );
    for (const headers of [{ host: "other.example" }, { origin: "https://other.example" }]) {
      expect((await send(headers)).statusCode).toBe(403);
    }
  }
});

it("rejects invalid options, and accepts a port as a string", async () => {
  const { fs } = await startServer({ port: "0" });
  for (const [options, message] of [
    [{ host: "0.0.0.0" }, "set insecure: true"],
    [{ insecure: "false" }, "insecure must be true or false"],
    [{ port: "http" }, "port must be an integer"],
    [{ origin: "files.example:8080" }, "origin must be a URL"],
    [9_870, "takes an options object"],
  ]) {
    await expect(serveWebHdfs(fs, options)).rejects.toThrow(message);
  }
});

it.each(["127.0.0.1:0", { host: "127.0.0.1", port: 0 }, { port: 0 }])(
  "the server listens on the address %j",
  async (listen) => {
    await using listening = await serveWebHdfs((await inMemory(0)).fs, { listen });
    expect(listening.url).toBe(`http://127.0.0.1:${listening.port}`);
    expect(listening.port).not.toBe(9_870);
  },
);
