/** The text of `seedbed list NAME`. */
import * as path from "node:path";
import type { Hosts, ScenarioDescription } from "../../campaign/describe.ts";
import { type FaultKind, KINDS, KNOWN_KINDS } from "../../nemesis/kinds/registry.ts";
import { ownFieldsOf } from "../../nemesis/plan-schema.ts";
import type { Setting } from "../../run/settings.ts";
import type { Terminal } from "./reporters.ts";

const WIDTH_MAX = 100;

type Row = readonly [label: string, text: string];

export function scenarioLines(scenario: ScenarioDescription, terminal: Terminal): string[] {
  const { hosts, chaosEndsUs, specifications } = scenario;
  const { bold } = terminal.style;
  const fileOf = ({ folder, module }: (typeof specifications)[number]): string =>
    path.relative(process.cwd(), path.join(folder, `${module}.tla`));
  return [
    `${bold(scenario.name)}: ${scenario.title}`,
    ...section(bold("Hosts"), [
      ["nodes", hostsText(hosts.nodes, "nodes")],
      ["clients", hostsText(hosts.clients, "clients")],
      ["groups", scenario.groups.join(", ")],
      ["targets", scenario.targets.join(", ")],
    ]),
    ...section(
      bold("Settings (drawn by the seed, or fixed with --set name=value)"),
      Object.entries(scenario.settings).map(([name, setting]) => [name, `${valuesText(setting)}: ${setting.about}`]),
    ),
    ...section(bold("Faults (--nemesis, --plan)"), [
      ["kinds", scenario.faults.join(", ") || "none"],
      ["injected until", `${chaosEndsUs.map((us) => us / 1e6).join(" to ")} s (setting chaosUs)`],
      ...Object.entries(scenario.triggers).map(
        ([on, names = []]): Row => [`${on} triggers`, [...new Set(names)].join(", ")],
      ),
    ]),
    ...(terminal.isVerbose ? faultKindLines(terminal, scenario.faults) : []),
    ...section(bold("Checks"), [
      ["of the history", scenario.checks.join(", ") || "none"],
      ["monitors", scenario.monitors.join(", ")],
      ["after healing", scenario.recovery.join(", ")],
      ["specification", specifications.map(fileOf).join(", ")],
    ]),
  ];
}

export function faultKindLines({ style }: Terminal, kinds: readonly FaultKind[] = KNOWN_KINDS): string[] {
  const rows = kinds.map((kind): Row => [kind, `${KINDS[kind].does} Fields: ${ownFieldsOf(kind).join(", ")}.`]);
  return section(style.bold("Fault kinds (each also takes atUs or when; ? marks an optional field)"), rows);
}

function hostsText({ names, countMin }: Hosts, setting: string): string {
  const fewer =
    countMin === names.length ? "" : ` (some seeds have only ${countMin}; --set ${setting}=${names.length} gives all)`;
  return `${names.join(", ") || "none"}${fewer}`;
}

function valuesText(setting: Setting): string {
  switch (setting.kind) {
    case "integer":
      return [...new Set([setting.min, setting.max])].join(" to ");
    case "boolean":
      return setting.truePerMillion === 0 ? "false" : setting.truePerMillion === 1_000_000 ? "true" : "true | false";
    case "choice":
      return `${[...new Set(setting.of)].join(" | ")}${setting.others === undefined ? "" : ` (if set: ${setting.others.join(" | ")})`}`;
  }
}

/** Wraps each text at spaces, and omits rows without one. */
function section(title: string, rows: readonly Row[]): string[] {
  const width = Math.max(0, ...rows.map(([label]) => label.length));
  const line = new RegExp(`\\S.{0,${Math.max(40, WIDTH_MAX - width - 5)}}(?=\\s|$)|\\S+`, "g");
  const linesOf = ([label, text]: Row): string[] =>
    (text.match(line) ?? []).map((part, i) => `  ${(i === 0 ? label : "").padEnd(width)}  ${part}`);
  return [title, ...rows.flatMap(linesOf)];
}
