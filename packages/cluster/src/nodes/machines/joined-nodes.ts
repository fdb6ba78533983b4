import type { KvClient } from "@quorate/kv";
import type { Founding } from "../core/founding.ts";
import { fetchFounding } from "./founding.ts";
import { type OwnProcess, transportOptions } from "./own-process.ts";
import { connectCoordination } from "../coordination.ts";
import { environmentOf } from "../environment.ts";
import { KnownNodes } from "../known-nodes.ts";
import { type LaterShards, MemberList } from "./member-list.ts";

/** The connection of a process that is not a node to a multi-machine cluster. */
export interface JoinedNodes {
  /** The nodes and a started transport to them. The caller stops the transport. */
  readonly nodes: KnownNodes;
  /** The bootstrap record: the settings, and in `births` the initial nodes and their storage IDs. */
  readonly founding: Founding;
  readonly members: MemberList;
  readonly coordination: KvClient;
  stop(): Promise<void>;
}

/**
 * Waits until the cluster has been created, then tracks its membership.
 *
 * @param laterShards Its settings are `never`, so that it fits any type of settings.
 */
export async function joinNodes(
  own: OwnProcess,
  laterShards?: LaterShards<never>,
): Promise<JoinedNodes> {
  return joinThrough(KnownNodes.connect(transportOptions(own)), own, laterShards);
}

/** Same as `joinNodes`, with a transport that has been created and not started. */
export async function joinThrough(
  nodes: KnownNodes,
  { file, log }: Pick<OwnProcess, "file" | "log">,
  laterShards?: LaterShards<never>,
): Promise<JoinedNodes> {
  const { transport } = nodes;
  const { clock } = environmentOf(transport);
  await transport.start();
  let hasLogged = false;
  const founding = await fetchFounding(nodes.ids(), transport, clock, () => {
    if (!hasLogged) log.info("waiting for the nodes to start the cluster");
    hasLogged = true;
  });
  const coordination = connectCoordination(nodes.ids, transport);
  const founders = Object.keys(founding.births);
  const members = new MemberList(coordination, founders, file.places.nodes, { clock, transport });
  members.onChange(() => nodes.update(members.addresses));
  members.start(founding.settings as never, laterShards);
  return {
    nodes,
    founding,
    members,
    coordination,
    stop: async () => void (await Promise.all([members.stop(), coordination.stop()])),
  };
}
