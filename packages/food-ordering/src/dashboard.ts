import { moduleUrl } from "@quorate/runtime/package-files/internal";

/** The directory with the dashboard's modules. The path is valid from both `src` and `dist`. */
export const DASHBOARD: URL = new URL("../dashboard/", moduleUrl(import.meta.url));
