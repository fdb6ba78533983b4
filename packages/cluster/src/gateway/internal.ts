/** The parts of a gateway, for sibling packages. Any release can change it. */
export { dashboardFiles, type PageFile } from "../dashboard.ts";
export { bodyOf, type FileList, fileRoutes, sendFile } from "./administration/file-routes.ts";
export { jobRoutes } from "./administration/job-routes.ts";
export type { PageState } from "./administration/page-state.ts";
export type { LockStatus } from "./administration/routes.ts";
export { markIntended } from "./administration/traffic.ts";
export { BalancedServices } from "./balanced-services.ts";
export { forwardRoutes } from "./forward-routes.ts";
