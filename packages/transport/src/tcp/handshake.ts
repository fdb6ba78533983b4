import type { Socket } from "node:net";
import type { Clock } from "@quorate/runtime";
import { unsupportedRelease } from "@quorate/runtime/internal";
import { TransportError } from "../transport-error.ts";
import type { NodeId } from "../transport.ts";
import { namesNode, peerCertificate, roleProblem, subjectOf } from "./certificate.ts";
import { isClientId } from "./client-id.ts";
import { Credentials } from "./credentials.ts";
import {
  encodeGreeting,
  type Greeting,
  GreetingDecoder,
  OLDEST_SUPPORTED_RELEASE,
  PROTOCOL_VERSION,
  type Refusal,
  RELEASE,
  releaseOf,
} from "./greeting.ts";
import type { CheckedTcpOptions } from "./options.ts";
import type { Platform } from "./platform.ts";

/** This node's side of every handshake: creates its greetings and checks those of other nodes. */
export class Identity {
  readonly options: CheckedTcpOptions;
  readonly platform: Platform;
  /** The TLS credentials for new connections. Replaced by `reloadTls`. */
  credentials: Credentials | undefined;
  /**
   * For `explain`: the warning that reloaded credentials will probably fail. Receiving a greeting
   * clears it, because that shows that a TLS handshake has succeeded.
   */
  reloadDoubt: string | undefined;
  readonly #incarnation = globalThis.crypto.randomUUID();
  #sequence = 0;

  /** @throws {TransportError} `invalid-option` if the TLS credentials are unusable. */
  constructor(options: CheckedTcpOptions, platform: Platform) {
    this.options = options;
    this.platform = platform;
    this.credentials = options.tls && new Credentials(options.tls);
  }

  /** Creates the greeting for a node. Without `to`, the greeting only queries the node's ID. */
  greeting(to: NodeId | undefined): Greeting {
    const { nodeId, clusterId, limits, keepAliveMs, wantsProgress } = this.options;
    return {
      version: PROTOCOL_VERSION,
      release: RELEASE,
      clusterId,
      from: nodeId,
      ...(to === undefined ? { to: "(any node)", identify: true } : { to }),
      incarnation: this.#incarnation,
      sequence: ++this.#sequence,
      maxMessageBytes: limits.maxMessageBytes,
      streamWindowBytes: limits.streamWindowBytes,
      acceptsTraces: true,
      sendsReceipts: true,
      keepAliveMs,
      wantsProgress,
    };
  }

  /**
   * Checks the greeting of a node that dialed this one. Returns the reason to reject it, if any.
   */
  checkDialer(remote: Greeting, socket: Socket): string | undefined {
    const { nodeId } = this.options;
    const { from, to } = remote;
    this.reloadDoubt = undefined;
    const mismatch = this.#checkCluster(remote);
    if (mismatch !== undefined) return mismatch;
    if (remote.identify !== true) {
      if (to !== nodeId) return `${from} dialed ${to}, but reached ${nodeId}`;
      if (from === nodeId) return `both sides of the connection have the node ID ${nodeId}`;
    }
    return isClientId(from) ? undefined : this.#checkCertificate(from, socket);
  }

  /**
   * Checks the greeting of a node that this one dialed. Returns the reason to reject it, if any.
   * `expected` is undefined if any node of the cluster will do.
   */
  checkListener(remote: Greeting, socket: Socket, expected?: NodeId): string | undefined {
    const { nodeId } = this.options;
    const { from, to } = remote;
    this.reloadDoubt = undefined;
    const mismatch = this.#checkCluster(remote);
    if (mismatch !== undefined) return mismatch;
    if (to !== nodeId) return `${from} responded to ${to}, but this node is ${nodeId}`;
    if (expected !== undefined && from !== expected) {
      return `${nodeId} dialed ${expected}, but reached ${from}`;
    }
    return this.#checkCertificate(from, socket);
  }

  #checkCluster(remote: Greeting): string | undefined {
    const { version, from, clusterId: remoteCluster } = remote;
    const { nodeId, clusterId } = this.options;
    if (version !== PROTOCOL_VERSION) {
      // In a greeting of another version, only the version field has been validated.
      const other = typeof from === "string" ? from : "the other side";
      return `${nodeId} uses protocol version ${PROTOCOL_VERSION}, but ${other} uses ${version}`;
    }
    if (releaseOf(remote) < OLDEST_SUPPORTED_RELEASE) return unsupportedRelease(from);
    if (remoteCluster === clusterId) return undefined;
    return `${nodeId} belongs to cluster ${clusterId}, but ${from} belongs to cluster ${remoteCluster}`;
  }

  #checkCertificate(peer: NodeId, socket: Socket): string | undefined {
    if (!this.credentials) return undefined;
    const certificate = peerCertificate(socket);
    if (namesNode(certificate, peer)) {
      const wrongRole = roleProblem(certificate);
      return wrongRole && `${this.options.nodeId} rejects ${peer}: ${wrongRole}`;
    }
    const problem = `the certificate that ${peer} presented to ${this.options.nodeId} does not name ${peer}`;
    return `${problem}; it was issued for ${subjectOf(certificate)}`;
  }
}

/**
 * Sends a last greeting or refusal. Destroys the socket if the other side does not close in time.
 */
export function respondAndClose(
  socket: Socket,
  response: Greeting | Refusal,
  clock: Clock,
  timeoutMs: number,
): void {
  if (socket.destroyed) return;
  const timer = clock.setTimer(timeoutMs, () => socket.destroy());
  socket.once("close", () => timer.cancel());
  socket.end(encodeGreeting(response)).resume();
}

/**
 * Reads one greeting, then pauses the socket and removes the listeners that this function added.
 * The caller must handle the socket's `error` events.
 */
export function readGreeting(
  socket: Socket,
  onGreeting: (greeting: Greeting | Refusal, rest: Uint8Array) => void,
  onFailure: (error: TransportError) => void,
): void {
  const decoder = new GreetingDecoder();
  const finish = (): void => {
    socket.off("data", read).off("close", closed).pause();
  };
  const read = (chunk: Buffer): void => {
    try {
      const complete = decoder.push(chunk);
      if (!complete) return;
      finish();
      onGreeting(complete.greeting, complete.rest);
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      finish();
      onFailure(error);
    }
  };
  const closed = (): void => {
    finish();
    onFailure(new TransportError("unreachable", "the other side closed the connection"));
  };
  socket.on("data", read).once("close", closed);
}
