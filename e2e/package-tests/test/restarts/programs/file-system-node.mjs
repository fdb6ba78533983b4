import { startFileSystemNode } from "@quorate/file-system";
import { ready, serverAddress } from "./drill.mjs";

const node = await startFileSystemNode({ directory: "data", listen: serverAddress, copies: 1 });
await node.ready();
ready();
