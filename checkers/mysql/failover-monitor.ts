/**
 * Returns a monitor that checks that another server replaces the first primary, db1, before its outage ends at `endUs`.
 */
import type { Monitor, Violation } from "../monitor.ts";
import type { Fleet } from "./fleet.ts";
import type { MysqlRecords } from "./record.ts";

export function failoverMonitor(fleet: Fleet, endUs: number): Monitor<MysqlRecords> {
  const violations: Violation[] = [];
  let isReplaced = false;
  return {
    name: "mysql.recovers",
    violations,
    judged: () => fleet.judged(),
    listens: {
      "mysql.server": ({ isReadOnly }, { host, timeUs }) => {
        isReplaced ||= !isReadOnly && host !== "db1" && timeUs < endUs;
      },
    },
    finish: (timeUs) =>
      void (
        isReplaced ||
        timeUs < endUs ||
        violations.push({ message: "db1 was not replaced during its outage.", timeUs })
      ),
  };
}
