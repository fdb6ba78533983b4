import type { Transport, Unsubscribe } from "@quorate/transport";
import type { Admission } from "../../driver/admission.ts";
import { PaxosError } from "../../paxos-error.ts";
import type { RegisterCore } from "../core/register-core.ts";
import type { RegisterStorage } from "../storage/register-storage.ts";
import {
  decodeMemberRequest,
  encodeDescription,
  encodeHello,
  encodeKeys,
} from "./member-protocol.ts";

/** Upper bound on the size of a page without its keys. */
const PAGE_OVERHEAD_BYTES = 1_024;

/** Serves the requests of the coordinator of a membership change. */
export function serveMembers(
  transport: Transport,
  protocol: string,
  node: {
    readonly core: RegisterCore;
    readonly storage: RegisterStorage;
    readonly admission: Admission;
  },
): Unsubscribe {
  const { core, storage, admission } = node;
  const requireEpoch = (epoch: number): void => {
    // Once the configuration is durable, so is every proposal accepted in an earlier epoch.
    if (core.config.epoch === epoch && core.votes && core.isSettled) return;
    throw new PaxosError("invalid-option", `this acceptor is not in epoch ${epoch}`);
  };
  return transport.onRequest(protocol, async (from, bytes) => {
    const request = decodeMemberRequest(bytes);
    if (request.kind !== "keys") {
      const holdsKeys = core.votes && storage.metrics().keys > 0;
      return request.kind === "hello"
        ? encodeHello({ storageId: core.identity.storageId, isFirst: core.identity.votes })
        : encodeDescription({ config: core.config, holdsKeys });
    }
    if (!admission.trusts(from)) {
      throw new PaxosError("wrong-directory", `${from} is not known to be in this cluster`);
    }
    requireEpoch(request.epoch);
    const maxBytes = transport.maxMessageBytes - PAGE_OVERHEAD_BYTES;
    const page = await storage.keys(request.cursor, maxBytes);
    requireEpoch(request.epoch);
    return encodeKeys({ ...page, forgotten: core.forgotten });
  });
}
