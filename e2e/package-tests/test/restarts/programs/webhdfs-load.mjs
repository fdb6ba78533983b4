import assert from "node:assert/strict";
import { addresses, failOver, load, ready } from "./drill.mjs";

/** Large enough to need a storage node. */
const CONTENTS = "soup".repeat(2_000);
let server = 0;

const send = (path, options) =>
  failOver(["ECONNREFUSED"], async (attempt) => {
    const index = attempt === 0 ? server : attempt % 2;
    const response = await fetch(`http://${addresses[index]}/webhdfs/v1/${path}`, options);
    const text = await response.text();
    assert.ok(response.ok, text);
    server = index;
    return text;
  });

load([
  async ({ id }) => {
    // Without `overwrite`, a repeated request fails.
    await send(`${id}?op=CREATE`, { method: "PUT", body: CONTENTS });
    assert.equal(await send(`${id}?op=OPEN`), CONTENTS);
  },
]);
ready();
