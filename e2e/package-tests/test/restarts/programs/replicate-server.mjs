import { replicate } from "@quorate/raft";
import { counts } from "./counts.mjs";
import { ready, serverAddress } from "./drill.mjs";

await replicate({ ...counts, directory: "data", listen: serverAddress, serveClients: true });
ready();
