/** Formats the command line that checks a recorded history, or writes its page. */
import { shellFlag, shellPath } from "../runtime/text/shell.ts";
import type { CheckRequest } from "./check-file.ts";
import { toolCommand } from "./tool-command.ts";

export function historyCommand(command: "check" | "report", file: string, request: CheckRequest): string {
  const { format, model, options } = request;
  return [
    `${toolCommand()} ${command} ${shellPath(file)}`,
    ...(format === undefined ? [] : [shellFlag("--format", format)]),
    ...(model === undefined ? [] : [shellFlag("--model", model)]),
    ...Object.entries(options).map(([name, value]) => shellFlag("--option", `${name}=${value}`)),
  ].join(" ");
}
