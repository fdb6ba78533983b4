/** Shared with sibling packages only. Any release can change it. */
export { ADDRESS, isLoopback, toListenAddress, toTcpAddress } from "./address.ts";
export { describeWrongName } from "./credentials.ts";
