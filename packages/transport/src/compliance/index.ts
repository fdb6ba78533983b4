/**
 * The vitest suite that every implementation of `Transport` must pass.
 *
 * @example
 * ```ts
 * // my-transport.test.ts, run by vitest
 * import { transportCompliance } from "@quorate/transport/compliance";
 * import { createMyNetwork } from "./my-network.ts";
 *
 * transportCompliance("my network", (limits) => {
 *   const network = createMyNetwork(limits);
 *   return {
 *     create: (nodeId) => network.transport(nodeId),
 *     add: (transport) => transport.start(),
 *     disconnect: (a, b) => network.disconnect(a, b),
 *   };
 * });
 * ```
 *
 * @packageDocumentation
 */
import { is } from "@quorate/runtime/options/internal";
import { describe } from "vitest";
import { validate } from "../validate.ts";
import { lifecycleCases } from "./lifecycle-cases.ts";
import { messageCases } from "./message-cases.ts";
import { requestCases } from "./request-cases.ts";
import { streamCases } from "./stream-cases.ts";
import type { TransportClusterFactory } from "./transport-cluster.ts";

export type { TransportCluster, TransportClusterFactory } from "./transport-cluster.ts";

/** Declares the compliance tests. `factory` is called before each test to create a cluster. */
export function transportCompliance(name: string, factory: TransportClusterFactory): void {
  validate.argument("name", name, is.string);
  validate.argument("factory", factory, is.function);
  describe(`${name} complies with Transport`, () => {
    messageCases(factory);
    requestCases(factory);
    streamCases(factory);
    lifecycleCases(factory);
  });
}
