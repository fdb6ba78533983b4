import type { KvClient } from "@quorate/kv";
import { systemClock } from "@quorate/runtime";
import type { Founding } from "../core/founding.ts";
import { askFounding } from "./founding.ts";
import { type OwnProcess, transportOptions } from "./own-process.ts";
import { connectCoordination } from "../coordination.ts";
import { KnownNodes } from "../known-nodes.ts";
import { MemberList } from "./member-list.ts";

/** The nodes as a process on any machine has them that is none itself. */
export interface JoinedNodes {
  /** Over a transport that has been started, and that the caller stops. */
  readonly nodes: KnownNodes;
  readonly founding: Founding;
  readonly members: MemberList;
  readonly coordination: KvClient;
  stop(): Promise<void>;
}

/** Waits for a cluster that has begun, and follows its nodes from then on. */
export async function joinNodes(own: OwnProcess): Promise<JoinedNodes> {
  const { file, log } = own;
  const nodes = KnownNodes.connect(transportOptions(own));
  const { transport } = nodes;
  await transport.start();
  let isTold = false;
  const founding = await askFounding(nodes.ids(), transport, systemClock, () => {
    if (!isTold) log.info("waiting for a node that knows the cluster");
    isTold = true;
  });
  const coordination = connectCoordination(nodes.ids, transport);
  const founders = Object.keys(founding.births);
  const members = new MemberList(coordination, founders, file.places.nodes);
  members.onChange(() => nodes.update(members.addresses));
  members.start();
  return {
    ...{ nodes, founding, members, coordination },
    stop: async () => void (await Promise.all([members.stop(), coordination.stop()])),
  };
}
