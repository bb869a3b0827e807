/**
 * Checks that a member never forwards two commands with the same id, even across restarts. Otherwise one command could
 * receive the response to the other.
 */
import type { Monitor, Violation } from "../monitor.ts";
import type { EtcdRecords } from "./record.ts";

export class EtcdNamesMonitor implements Monitor<EtcdRecords> {
  readonly name: string = "etcd.names";
  readonly listens: Monitor<EtcdRecords>["listens"] = {
    "etcd.forwarded": ({ member, context }, { host }) => {
      const name = `${member}/${context}`;
      if (this.#names.has(name))
        this.violations.push({ message: `${host} forwarded a second command with the id ${name}.`, host });
      this.#names.add(name);
    },
  };
  readonly violations: Violation[] = [];
  readonly #names: Set<string> = new Set();

  judged(): number {
    return this.#names.size;
  }
}
