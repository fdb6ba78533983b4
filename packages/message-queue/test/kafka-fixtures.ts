import { once } from "node:events";
import { connect } from "node:net";
import { APIS } from "../src/kafka/messages.generated.ts";
import { WireReader, WireWriter } from "../src/kafka/wire.ts";

export const apiNamed = (name) => APIS.find((api) => api.name === name);

/** Encodes a request with its length prefix. */
export function encodeRequest(name, request, version = apiNamed(name).versions[1]) {
  const api = apiNamed(name);
  const writer = new WireWriter(api, version);
  writer.integer(api.key, 2);
  writer.integer(version, 2);
  writer.integer(1, 4); // correlation ID
  writer.integer(-1, 2); // no client ID
  writer.structure([], {});
  writer.structure(api.request, request);
  return Buffer.concat(writer.finish());
}

export function framed(body) {
  const frame = Buffer.concat([Buffer.alloc(4), Buffer.from(body)]);
  frame.writeInt32BE(frame.length - 4);
  return frame;
}

/** A connection with one request in flight. `send` resolves with `undefined` once it is closed. */
export async function frameClient(port) {
  const socket = connect(port, "127.0.0.1").on("error", () => {});
  await once(socket, "connect");
  let received = Buffer.alloc(0);
  let respond = (_frame?) => {};
  socket.on("close", () => respond());
  socket.on("data", (chunk) => {
    received = Buffer.concat([received, chunk]);
    if (received.length < 4 || received.length < 4 + received.readInt32BE()) return;
    respond(received.subarray(4));
    received = Buffer.alloc(0);
  });
  const send = (frame) =>
    new Promise<Buffer | undefined>((resolve) => {
      respond = resolve;
      if (socket.destroyed) resolve(undefined);
      else socket.write(frame);
    });
  const ask = async (name, request, version = apiNamed(name).versions[1]) => {
    const frame = await send(encodeRequest(name, request, version));
    if (!frame) throw new Error(`the connection was closed on ${name}`);
    const reader = new WireReader(frame.subarray(4), apiNamed(name), version);
    reader.structure([]);
    return reader.structure(apiNamed(name).response);
  };
  return { socket, send, ask, [Symbol.dispose]: () => void socket.destroy() };
}
