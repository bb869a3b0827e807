/**
 * Observations of the rows that each command of a range service changed. scenarios/ranges/applied.ts publishes them.
 */
import type { Monitor } from "../monitor.ts";
import { AppliedCommands } from "./applied-commands.ts";

/** One applied command, with its response and the rows that it wrote. In `changes`, a null row is a deletion. */
export type Applied<Row, Response, Command> = {
  readonly range: number;
  readonly index: number;
  readonly timestamp: number;
  readonly command: Command;
  readonly response: Response;
  readonly changes: readonly (readonly [string, Row | null])[];
};

export type AppliedRecords<Record> = { readonly "ranges.applied": Record };

/** Returns monitor listeners that call `listener` once per command, when the first replica applies that command. */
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
