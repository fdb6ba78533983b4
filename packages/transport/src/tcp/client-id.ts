import type { NodeId } from "../transport.ts";

const CLIENT_ID = /^client#[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/**
 * Generates a unique node ID of the form `client#<UUID>`, for a transport that does not listen.
 *
 * With TLS, a node accepts such an ID with any certificate that its CA signed, so clients can share
 * an ordinary client certificate. The ID therefore proves only that the CA trusts the client. A
 * listening node cannot have such an ID, so a client cannot use one to impersonate a node.
 */
export function createClientId(): NodeId {
  return `client#${globalThis.crypto.randomUUID()}`;
}

/** Whether `id` has the form that `createClientId` generates. */
export function isClientId(id: NodeId): boolean {
  return CLIENT_ID.test(id);
}
