/**
 * The application's commands: `up`, `rank`, `live` and `fs`. `up` loads its code only when it runs.
 */
export { addFileCommands } from "./file-commands.ts";
export { addReportCommands, counterTable } from "./reports.ts";
export { addUpCommand } from "./up-command.ts";
