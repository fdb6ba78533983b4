/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export { ADDRESS, isLoopback, toListenAddress, toTcpAddress } from "./address.ts";
export { type CertifiedRole, namesNode, roleIn } from "./certificate.ts";
export { describeWrongName } from "./credentials.ts";
