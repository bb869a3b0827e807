/** Scenarios in which something never happens. */
import { listenTo, type Scenario, type ScenarioDefinition, scenario, validVerdict, watchMonitors } from "seedbed";

/** Each client keeps a connection to the node. The node publishes "claim" only if `claims` is set. */
function service(name: string, more: Partial<ScenarioDefinition>): Scenario {
  return scenario({
    name,
    title: name,
    nodeNames: ["db"],
    settings: { claims: { kind: "boolean", about: "whether the node publishes" } },
    node:
      (_, { settings }) =>
      (host) => {
        host.net.listen(7, () => ({ onData: () => {} }));
        if (settings["claims"] === true) host.observe("claim", () => null);
      },
    client: (host) => {
      host.net.connect({ host: "db", port: 7 }, () => ({ onData: () => {} })).catch(() => {});
      return { invoke: async () => ({ type: "ok" }) };
    },
    leftOut: [],
    acceptedGaps: ["overlap", "writes"],
    operations: () => [{ process: 0, afterUs: 0, f: "ping", value: null }],
    faults: { kinds: [] },
    checks: [{ name: "any", check: () => validVerdict("any", 1) }],
    ...more,
  });
}

const watch: NonNullable<Scenario["watch"]> = (control, { nodes }, options) => {
  const listens = { claim() {}, "host.down"() {} };
  const { monitors } = watchMonitors(control, nodes, options, [{ name: "listening", violations: [], listens }]);
  let count = 0;
  listenTo(control, { claim: () => void count++ });
  return { monitors: [...monitors, { name: "own", verdict: () => validVerdict("own", count) }] };
};

export const watched: Scenario = service("watched", { watch });
export const optional: Scenario = service("optional", { watch, optionalMonitors: ["listening", "own"] });
export const mild: Scenario = service("mild", { faults: { kinds: ["pause"], intensityPerMille: 5000 } });
export const harsh: Scenario = service("harsh", {
  faults: { kinds: ["kill"], intensityPerMille: 5000, killsClients: true },
});
export const broken: Scenario = service("broken", {
  aimsFaults: true,
  faults: { kinds: ["pause"] },
  client: () => ({ invoke: async () => ({ type: "okay" as "ok" }) }),
});
