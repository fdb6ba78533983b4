import { once } from "node:events";
import { connect } from "node:net";
import { request } from "undici";
import { expect, it, onTestFinished } from "vitest";
import { serveWebHdfs } from "../src/webhdfs/serve-webhdfs.ts";
import { inMemory, namesIn } from "./fixtures.ts";

async function served(options = {}) {
  const { fs } = await inMemory();
  const server = await serveWebHdfs(fs, { port: 0, ...options });
  onTestFinished(() => server.close());
  const ask = (method, target, body?) =>
    fetch(`${server.url}/webhdfs/v1${target}`, { method, body });
  return { ...server, fs, ask, json: async (...args) => (await ask(...args)).json() };
}

it("decodes a path once, and takes parameters as clients spell them", async () => {
  const { fs, ask, json } = await served();
  const name = "a+b %41 ü:?";
  const path = "/a+b%20%2541%20%C3%BC:%3F";
  expect(
    (
      await ask(
        "PUT",
        `${path}?op=create&Overwrite=True&permission=0600&user.name=ada&other=1`,
        "hello",
      )
    ).status,
  ).toBe(201);
  await ask("POST", `${path}?op=APPEND`, " world");
  expect(await namesIn(fs, "/")).toEqual([name]);
  expect(await (await ask("GET", `${path}?op=OPEN&offset=4&length=99`)).text()).toBe("o world");
  expect((await json("GET", "/?op=LISTSTATUS")).FileStatuses.FileStatus).toMatchObject([
    { pathSuffix: name, owner: "ada", permission: "600", length: 11 },
  ]);
});

it("lists a folder of more than a page, whole and in batches", async () => {
  const { fs, json } = await served();
  await Promise.all(Array.from({ length: 1_002 }, (_, at) => fs.writeFile(`/${1_000 + at}`, "")));
  expect((await json("GET", "/?op=LISTSTATUS")).FileStatuses.FileStatus).toHaveLength(1_002);
  expect(
    (await json("GET", "/?op=LISTSTATUS_BATCH&startAfter=1000")).DirectoryListing.remainingEntries,
  ).toBe(1);
});

it("shows nothing of a file whose client has gone in the middle", async () => {
  const { fs, port } = await served();
  const writeFile = fs.writeFile.bind(fs);
  const written = new Promise(
    (resolve) => (fs.writeFile = (...args) => writeFile(...args).then(resolve, resolve)),
  );
  const socket = connect(port, "127.0.0.1").on("error", () => {});
  socket.write(
    "PUT /webhdfs/v1/f?op=CREATE&data=true HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: 1000000\r\n\r\n",
  );
  expect(String(await once(socket, "data"))).toContain("100 Continue");
  socket.end(Buffer.alloc(50_000));
  expect(await written).toBeInstanceOf(Error);
  expect(await namesIn(fs, "/")).toEqual([]);
});

it.each([
  ["GET /none?op=LISTSTATUS", 404, "FileNotFoundException"],
  ["GET /d?op=OPEN", 404, "FileNotFoundException"],
  ["GET /d/f?op=OPEN&offset=-1", 400, "IllegalArgumentException"],
  ["GET /%zz?op=OPEN", 400, "IllegalArgumentException"],
  ["GET /d?op=DELETE", 400, "IllegalArgumentException"],
  ["PUT /d/f?op=CREATE", 403, "FileAlreadyExistsException"],
  ["PUT /d/f/g?op=MKDIRS", 403, "ParentNotDirectoryException"],
  ["POST /d/f?op=TRUNCATE", 400, "IllegalArgumentException"],
  ["DELETE /d?op=DELETE", 403, "PathIsNotEmptyDirectoryException"],
])("answers %s with %i, %s", async (asked, status, exception) => {
  const { fs, ask } = await served();
  await fs.writeFile("/d/f", "1");
  const answer = await ask(...asked.split(" "));
  expect([answer.status, (await answer.json()).RemoteException.exception]).toEqual([
    status,
    exception,
  ]);
});

it("redirects to its proxy, and answers neither pages nor other names", async () => {
  const { fs, url } = await served({ origin: "https://files.example" });
  const create = (headers) => request(`${url}/webhdfs/v1/f?op=CREATE`, { method: "PUT", headers });
  expect((await create({ host: "files.example" })).headers.location).toBe(
    "https://files.example/webhdfs/v1/f?op=CREATE&data=true",
  );
  for (const headers of [{ host: "other.example" }, { origin: "https://other.example" }])
    expect((await create(headers)).statusCode).toBe(403);
  await expect(serveWebHdfs(fs, { host: "0.0.0.0" })).rejects.toMatchObject({
    code: "invalid-option",
  });
});
