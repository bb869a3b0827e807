// Changes of a test that must not change its verdict. Each makes a scenario from a workload and its definition.
import { compose } from "seedbed";
import * as workloads from "seedbed/workloads";

const isRecord = (value) => Object.getPrototypeOf(Object(value)) === Object.prototype && value != null;

function reversed(value) {
  if (!isRecord(value)) return value;
  return Object.fromEntries(
    Object.entries(value)
      .map(([name, each]) => [name, reversed(each)])
      .reverse(),
  );
}

export function withFunctions(definition, change) {
  return { ...definition, participant: (host, neighbors) => change(definition.participant(host, neighbors), host) };
}

/** What a module may export for other callers. The run fails if one of these functions is called. */
function unrelated(host) {
  const forbidden = () => host.always(false, "unrelated exports are not called");
  const routes = { get: (_request, _response) => forbidden(), clear: forbidden };
  return { version: "1.0", options: {}, close: forbidden, stat: forbidden, restart: forbidden, actions: routes };
}

/** Both parts use the same key of `agree`, and have a `state` and an action of their own. */
function composed(make, definition, order) {
  const agreeing = (value) => (host) => host.agree("part", value);
  const { faults, withinUs, limits, stress, hasSilentConnections } = definition;
  const other = workloads.uniqueIds({
    ...{ faults, withinUs, limits, hasSilentConnections, stress },
    server: agreeing("other"),
    participant: (host) => {
      let count = 0;
      agreeing("other")(host);
      const generate = () => `${host.name}.${host.boot.incarnation}.${++count}`;
      return { generate, state: () => "other", actions: { skip: () => void count++ } };
    },
  });
  const agreed = (functions, host) => {
    agreeing("tested")(host);
    return functions;
  };
  const tested = make(withFunctions(definition, agreed));
  return compose({ name: "both", title: "both", parts: order({ tested, other }), network: tested.network });
}

/** The first participant is also the server, so `membership` must not kill it for good. */
function asCluster({ server, participant, faults, ...rest }) {
  return {
    ...rest,
    participant: async (host, neighbors) => {
      if (host.name === "n1") await server(host, neighbors);
      return participant(host, neighbors);
    },
    faults: { also: { participants: faults.also.servers }, spared: { n1: ["kill"] } },
  };
}

export const CHANGES = {
  "reversed fields": (make, definition) => make(reversed(withFunctions(definition, reversed))),
  "unrelated exports": (make, definition) =>
    make(withFunctions(definition, (functions, host) => ({ ...unrelated(host), ...functions }))),
  "first part": (make, definition) => composed(make, definition, (parts) => parts),
  "last part": (make, definition) => composed(make, definition, ({ tested, other }) => ({ other, tested })),
  cluster: (make, definition) => make(asCluster(definition)),
};
