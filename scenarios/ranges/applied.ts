/** Shows monitors what a service's commands do to its rows, without relying on the service to report it. */
import type { Monitor } from "../../checkers/monitor.ts";
import { AppliedCommands } from "../../checkers/ranges/applied-commands.ts";
import type { Bytes } from "../../systems/kit/byte-string.ts";
import type { AnyService, Rows } from "../../systems/ranges/service.ts";

/** A row of null was deleted. */
export type Applied<Row, Response, Command> = {
  readonly range: number;
  readonly index: number;
  readonly timestamp: number;
  readonly command: Command;
  readonly response: Response;
  readonly changes: readonly (readonly [Bytes, Row | null])[];
};

export type AppliedRecords<Record> = { readonly "ranges.applied": Record };

export function observed(service: AnyService): AnyService {
  const apply: AnyService["apply"] = (rows, command, at) => {
    const changes: [Bytes, unknown][] = [];
    const recording: Rows<unknown> = {
      threshold: rows.threshold,
      raiseThreshold: (threshold) => rows.raiseThreshold(threshold),
      get: (key) => rows.get(key),
      scan: (span, visit, isBackward) => rows.scan(span, visit, isBackward),
      put: (key, row) => {
        changes.push([key, row]);
        rows.put(key, row);
      },
      delete: (key) => {
        changes.push([key, null]);
        rows.delete(key);
      },
    };
    const response = service.apply(recording, command, at);
    const { range, index, timestamp } = at;
    at.host.observe("ranges.applied", () => ({ range, index, timestamp, command, response, changes }));
    return response;
  };
  return { ...service, apply };
}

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
