/** What a service's commands did to its rows, as scenarios/ranges/applied.ts reports it. */
import type { Monitor } from "../monitor.ts";
import { AppliedCommands } from "./applied-commands.ts";

/** A row of null was deleted. */
export type Applied<Row, Response, Command> = {
  readonly range: number;
  readonly index: number;
  readonly timestamp: number;
  readonly command: Command;
  readonly response: Response;
  readonly changes: readonly (readonly [string, Row | null])[];
};

export type AppliedRecords<Record> = { readonly "ranges.applied": Record };

/** Listens to each command once, when the first replica applies it. */
export function onceApplied<Record extends { readonly range: number; readonly index: number }>(
  listener: (applied: Record) => void,
): Monitor<AppliedRecords<Record>>["listens"] {
  const commands = new AppliedCommands();
  return {
    "ranges.applied": (applied) => {
      if (commands.isNew(applied.range, applied.index)) listener(applied);
    },
  };
}
