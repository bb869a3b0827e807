import { linearizable, scenario } from "seedbed";
import { aws, guestClient } from "seedbed/guests";

/** A scenario that calls `invoke` of the file once, with `aws()` on n1. */
export function oneCall(file, { env = {}, kinds = [] }) {
  return scenario({
    name: "one-call",
    title: "prints the responses of aws()",
    settings: {
      nodes: { kind: "choice", of: [1], about: "the server" },
      clients: { kind: "choice", of: [1], about: "the client" },
      chaosUs: { kind: "choice", of: [600_000_000], about: "time for the call" },
    },
    faults: { kinds },
    node: () => aws(),
    client: guestClient(file, { env }),
    operations: () => [{ process: 0, afterUs: 1_000, f: "read", value: null }],
    checks: [linearizable("register")],
  });
}
