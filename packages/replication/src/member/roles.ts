/** Decides from its TLS certificate what a connected process may do. */
import type { Transport } from "@quorate/transport";
import { type CertifiedRole, namesNode, roleIn } from "@quorate/transport/tcp/internal";
import { ReplicationError } from "../replication-error.ts";
import type { ClusterLink } from "./request-change.ts";

export class Roles {
  readonly #link: ClusterLink;
  readonly #knownMembers: () => readonly string[];

  /** @param knownMembers Returns this node, the members in its log, and its `peers` and `join`. */
  constructor(link: ClusterLink, knownMembers: () => readonly string[]) {
    this.#link = link;
    this.#knownMembers = knownMembers;
  }

  /**
   * A certificate that states no role is a client's, unless this node's own states none either and
   * it is valid for the address of a known member. Without TLS, every peer can claim to be a member.
   */
  of(peer: string): CertifiedRole {
    const { transport, contacts } = this.#link;
    // Only members are dialed, and the handshake has checked that the certificate names the peer.
    if (peer === transport.nodeId || contacts.has(peer)) return "member";
    const certificate = transport.certificateOf?.(peer);
    if (certificate === undefined) return "member";
    if (certificate === "disconnected") return "client";
    const isValidFor = (address: string): boolean => namesNode(certificate, address);
    const isInferred = (): boolean => !this.#hasOwnRole && this.#knownMembers().some(isValidFor);
    return roleIn(certificate) ?? (isInferred() ? "member" : "client");
  }

  /**
   * Whether an empty node believes a peer that claims to have its cluster's data. If this node's own
   * certificate states no role, such a survivor cannot be told from a client, and is believed.
   */
  mayBeSurvivor(peer: string): boolean {
    return !this.#hasOwnRole || this.of(peer) === "member";
  }

  get #hasOwnRole(): boolean {
    const { transport } = this.#link;
    const own = transport.certificateOf?.(transport.nodeId);
    return typeof own === "object" && roleIn(own) !== undefined;
  }

  /** Returns the transport with handlers that serve only members. Other messages are dropped. */
  membersOnly(): Transport {
    const { transport } = this.#link;
    const requireMember = (peer: string): void => {
      if (this.of(peer) === "member") return;
      throw new ReplicationError("unavailable", describeMissingRole("member"));
    };
    return {
      nodeId: transport.nodeId,
      maxMessageBytes: transport.maxMessageBytes,
      send: (to, protocol, message) => transport.send(to, protocol, message),
      request: (...args) => transport.request(...args),
      openStream: (...args) => transport.openStream(...args),
      onPeer: (listener) => transport.onPeer(listener),
      ...(transport.onArriving && { onArriving: (listener) => transport.onArriving!(listener) }),
      start: () => transport.start(),
      stop: () => transport.stop(),
      onMessage: (protocol, listener) =>
        transport.onMessage(protocol, (from, message) =>
          this.of(from) === "member" ? listener(from, message) : undefined,
        ),
      onRequest: (protocol, handler) =>
        transport.onRequest(protocol, (from, request, signal) => {
          requireMember(from);
          return handler(from, request, signal);
        }),
      onStream: (protocol, handler) =>
        transport.onStream(protocol, (from, stream) => {
          requireMember(from);
          return handler(from, stream);
        }),
    };
  }
}

export function describeMissingRole(needed: "member" | "operator"): string {
  const problem = `the TLS certificate is not that of ${needed === "member" ? "a member" : "an operator"}`;
  const remedy = `issue one whose subject has OU=quorate-${needed}`;
  const alternative =
    needed === "member" ? ", or add this address to the peers of all members" : "";
  return `${problem}; ${remedy}${alternative}`;
}
