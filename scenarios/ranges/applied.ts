/**
 * Wraps a range service so that the row changes of each command are published for monitors, without relying on the
 * service to report them.
 */
import type { Bytes } from "../../systems/kit/byte-string.ts";
import type { AnyService, Rows } from "../../systems/ranges/service.ts";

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
