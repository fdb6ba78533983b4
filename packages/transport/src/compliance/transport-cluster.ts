import { afterEach, beforeEach } from "vitest";
import type { LimitOptions } from "../session/limit-options.ts";
import type { NodeId, Transport } from "../transport.ts";

/** The limits that the suite uses. They are small so that the tests can reach them. */
export const COMPLIANCE_LIMITS: Required<LimitOptions> = {
  maxMessageBytes: 256 * 1_024,
  maxQueuedBytesPerPeer: 1_024 * 1_024,
  maxRequestsInFlightPerPeer: 1_000,
  maxStreamsPerPeer: 8,
  streamWindowBytes: 64 * 1_024,
};

/** Creates and connects the nodes of the implementation under test. */
export interface TransportCluster {
  /** Creates a transport with the limits that were passed to the factory. Does not start it. */
  create(nodeId: NodeId): Transport;
  /** Starts a transport. Resolves when it and all earlier nodes have reported each other as up. */
  add(transport: Transport): Promise<void>;
  /** Breaks the connection between two nodes once. The nodes must then reconnect automatically. */
  disconnect(a: NodeId, b: NodeId): void;
}

/** Creates an empty cluster whose transports use the given limits. */
export type TransportClusterFactory = (limits: Required<LimitOptions>) => TransportCluster;

/** The cluster of one test, with the connected nodes `alice` and `bob`. */
export interface Fixture {
  readonly cluster: TransportCluster;
  readonly alice: Transport;
  readonly bob: Transport;
  /** Creates a transport without starting it. It is stopped after the test. */
  readonly create: (nodeId: NodeId) => Transport;
}

/** Creates a cluster before each test, and stops all of its nodes afterwards. */
export function eachWithFixture(factory: TransportClusterFactory): () => Fixture {
  let fixture: Fixture;
  let created: Transport[] = [];
  beforeEach(async () => {
    const cluster = factory(COMPLIANCE_LIMITS);
    const create = (nodeId: NodeId): Transport => {
      const transport = cluster.create(nodeId);
      created.push(transport);
      return transport;
    };
    fixture = { cluster, create, alice: create("alice"), bob: create("bob") };
    await cluster.add(fixture.alice);
    await cluster.add(fixture.bob);
  });
  afterEach(async () => {
    await Promise.all(created.map((transport) => transport.stop()));
    created = [];
  });
  return () => fixture;
}
