import { linearizable, scenario } from "seedbed";
import { aws, guestClient } from "seedbed/guests";

export const commands = scenario({
  name: "commands",
  title: "prints the responses to random commands",
  settings: {
    nodes: { kind: "choice", of: [1], about: "the server" },
    clients: { kind: "choice", of: [1], about: "the client" },
    chaosUs: { kind: "choice", of: [600_000_000], about: "time for the commands" },
  },
  faults: { kinds: [] },
  node: () => aws(),
  client: guestClient("./s3-commands.mjs", { env: { ENDPOINT: "http://n1:4566", SEEDS: process.env.SEEDS } }),
  operations: () => [{ process: 0, afterUs: 1_000, f: "read", value: null }],
  checks: [linearizable("register")],
});
