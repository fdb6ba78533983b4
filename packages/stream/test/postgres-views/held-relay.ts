import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

/** Forwards the connections of one run, and can hold back its statements or its changes. */
export class HeldRelay {
  port = 0;
  /** Rises with everything that the run sends on its ordinary connections. */
  statements = 0;
  readonly #server = createServer({ noDelay: true });
  readonly #sockets: Socket[] = [];
  readonly #heldStatements: { to: Socket; bytes: Buffer }[] = [];
  readonly #heldChanges: { to: Socket; bytes: Buffer }[] = [];
  #trap: { text: string; resolve: () => void } | undefined;
  #replyTrap: { text: string; resolve: () => void } | undefined;
  #allowedBytes = Infinity;

  static async start(target: number): Promise<HeldRelay> {
    const relay = new HeldRelay();
    relay.#server.on("connection", (client) => relay.#forward(client, target));
    await once(relay.#server.listen(0, "127.0.0.1"), "listening");
    relay.port = (relay.#server.address() as AddressInfo).port;
    return relay;
  }

  /** Resolves once a statement contains `text`. It and all later ones wait for `resumeStatements`. */
  holdStatementsAt(text: string): Promise<void> {
    return new Promise((resolve) => (this.#trap = { text, resolve }));
  }

  /** Resolves once the reply to a statement with `text` is waiting for `resumeStatements`. */
  holdReplyTo(text: string): Promise<void> {
    return new Promise((resolve) => (this.#replyTrap = { text, resolve }));
  }

  resumeStatements(): void {
    for (const { to, bytes } of this.#heldStatements.splice(0)) to.write(bytes);
  }

  /** Lets only this much more of the replication stream through. */
  allowChanges(bytes: number): void {
    this.#allowedBytes = bytes;
    for (const held of this.#heldChanges.splice(0)) this.#sendChanges(held.to, held.bytes);
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #forward(client: Socket, port: number): void {
    const server = connect({ host: "127.0.0.1", port, noDelay: true });
    let isReplication: boolean | undefined;
    let onReply: (() => void) | undefined;
    this.#sockets.push(client, server);
    client.on("error", () => {}).on("close", () => server.destroy());
    server.on("error", () => {}).on("close", () => client.end());
    client.on("data", (bytes: Buffer) => {
      isReplication ??= bytes.includes("replication\0");
      if (this.#replyTrap && bytes.includes(this.#replyTrap.text)) {
        onReply = this.#replyTrap.resolve;
        this.#replyTrap = undefined;
      }
      if (isReplication) server.write(bytes);
      else this.#sendStatement(server, bytes);
    });
    server.on("data", (bytes: Buffer) => {
      if (isReplication) this.#sendChanges(client, bytes);
      else if (onReply || this.#heldStatements.some(({ to }) => to === client)) {
        this.#heldStatements.push({ to: client, bytes });
        onReply?.();
        onReply = undefined;
      } else client.write(bytes);
    });
  }

  #sendStatement(to: Socket, bytes: Buffer): void {
    this.statements++;
    if (this.#trap && bytes.includes(this.#trap.text)) {
      this.#trap.resolve();
      this.#trap = undefined;
    } else if (this.#heldStatements.length === 0) return void to.write(bytes);
    this.#heldStatements.push({ to, bytes });
  }

  #sendChanges(to: Socket, bytes: Buffer): void {
    const length = Math.min(bytes.length, this.#allowedBytes);
    this.#allowedBytes -= length;
    if (length > 0) to.write(bytes.subarray(0, length));
    if (length < bytes.length) this.#heldChanges.push({ to, bytes: bytes.subarray(length) });
  }
}
