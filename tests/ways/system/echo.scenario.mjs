// A server that returns its argument. Each seed draws a tag, and variant.mjs lists the tags of the runs that have a bug.
import { invalidVerdict, listenTo, rpc, scenario, validVerdict, watchMonitors } from "seedbed";
import variant from "./variant.mjs";

/** A slow run waits for longer than its limit and the interval at which the tool looks at that limit. */
const SLOW_MS = 250;
const RUN_MS_MAX = 20;

const api = rpc(7000, ["write"], { timeoutUs: 200_000 });
const write = { process: 0, afterUs: 200_000, f: "write", value: 0 };
const isAmong = (tags, tag) => tags === "all" || tags.includes(tag);

function node(_name, { settings: { tag } }) {
  return (host) =>
    api.serve(host, {
      write(value) {
        host.mark("write");
        if (isAmong(variant.knownBug, tag) || (variant.spreadsKnownBug && tag % 12 === 0)) {
          globalThis.witness.record("known", tag);
          host.always(false, "known-bug", () => ({ tag }));
        }
        const hasBug = isAmong(variant.bug, tag);
        if (hasBug) globalThis.witness.record("failed", tag);
        const reply = hasBug ? tag : value;
        host.observe("step", () => reply);
        host.observe("reply", () => (variant.needsValidation ? value : reply));
        return reply;
      },
    });
}

function monitorOf(name, violationOf) {
  const violations = [];
  const reply = (value) => {
    const violation = violationOf(value);
    if (violation && violations.length === 0) violations.push(violation);
  };
  return { name, violations, listens: { reply } };
}

function watch(control, { nodes, settings: { tag } }, options) {
  globalThis.witness.begin(tag);
  if (variant.isSlow && isAmong(variant.bug, tag)) globalThis.witness.sleep(SLOW_MS);
  const monitors = [monitorOf("sent-reply", (value) => value !== 0 && { message: `the server sent ${value}.` })];
  if (variant.breaksDesign)
    monitors.push(monitorOf("design", () => ({ message: "the design has changed.", designRule: new Error() })));
  return { monitors: watchMonitors(control, nodes, options, monitors).monitors };
}

function check({ history }) {
  const replies = history.filter(({ type }) => type === "ok");
  const wrong = replies.find(({ value }) => value !== 0);
  if (wrong === undefined) return validVerdict("received-reply", replies.length);
  return invalidVerdict("received-reply", replies.length, [`the client received ${wrong.value}.`], []);
}

const specification = {
  folder: "./specs",
  module: "Echo",
  config: () => "SPECIFICATION Spec",
  mapping: { unobserved: "unchanged", events: { step: { kind: "action", action: "Reply" } } },
  observe(control, _context, tell) {
    tell({ event: "init", changes: [{ variable: "reply", value: 0 }] });
    listenTo(control, { step: (value) => tell({ event: "step", args: [], changes: [{ variable: "reply", value }] }) });
  },
};

export const definition = () => ({
  name: "echo",
  title: "a server that returns its argument",
  nodeNames: ["n1"],
  settings: {
    tag: { kind: "integer", min: 100_000_000, max: 999_999_999, about: "identifies the run" },
    clients: { kind: "choice", of: [1], about: "clients" },
    chaosUs: { kind: "choice", of: [1_500_000], about: "the length of the chaos phase" },
  },
  node,
  client(host) {
    const server = api.client(host, "n1");
    return { invoke: async ({ value }) => ({ type: "ok", value: await server.write(value) }) };
  },
  operations: () => Array(8).fill(write),
  livenessOperations: () => [write],
  faults: { kinds: ["kill", "pause"], points: { disk: [], mark: ["write"] }, intensityPerMille: 3000 },
  aimsFaults: true,
  acceptedGaps: ["overlap", "reads", "clients"],
  watch,
  checks: [{ name: "received-reply", check }],
  ...(variant.hasSpecification && { specification }),
  ...(variant.isSlow && { limits: { runMsMax: RUN_MS_MAX } }),
});

export const echo = scenario(definition());
