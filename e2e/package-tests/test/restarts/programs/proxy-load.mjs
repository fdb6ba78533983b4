import assert from "node:assert/strict";
import { addresses, load, ready } from "./drill.mjs";

async function send(id, options) {
  const response = await fetch(`http://${addresses[0]}/${id}`, options);
  assert.equal(await response.text(), "ok");
}
load([({ id }) => send(id), ({ id }) => send(id, { method: "POST", body: "soup" })]);
ready();
