/** What a gateway and a `fetch` service add to HTTP. */
import { ADMIN_PATH } from "./admin-path.ts";

/** The health check of an instance. Gateways forward no client request to it. */
export const READY_PATH: string = `${ADMIN_PATH}/ready`;
/** Response header that names the instance that handled the request. */
export const SERVED_BY = "quorate-served-by";
/** Response header with the time that the handler took. The gateway removes it. */
export const WORKED_MS = "quorate-worked-ms";
