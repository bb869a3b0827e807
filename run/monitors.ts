/** Hands the records of a run to monitors, stops the run at a violation, and makes verdicts of what they found. */
import { departureText, placeOfRule } from "../checkers/design-rule.ts";
import { type Comparison, compare } from "../checkers/differences.ts";
import type { HostRecords, Listeners, Moment, Monitor, Violation } from "../checkers/monitor.ts";
import { thin, type Verdict } from "../checkers/verdict.ts";
import type { Behaviours } from "../sim/behaviours.ts";
import type { Control } from "../sim/control.ts";
import type { Machine } from "../sim/machine.ts";
import { unknownVerdict, validVerdict, violatedVerdict } from "./checks.ts";
import type { RunInput } from "./result.ts";
import type { Watch, WatchOptions } from "./scenario.ts";

/** Violations that a verdict shows. */
const SHOWN_MAX = 5;
/** A bug may flood the network. Its departure from the design must be reported before the run's time is up. */
const RECORDS_AFTER_DEPARTURE_MAX = 50_000;

type Listener = (record: unknown, moment: Moment) => void;

/**
 * The listeners of each kind. A system observes under a kind what its record.ts says: here alone it is taken at its
 * word.
 */
function byKind(tables: readonly object[]): ReadonlyMap<string, readonly Listener[]> {
  const found = new Map<string, Listener[]>();
  for (const listeners of tables)
    for (const [kind, listener] of Object.entries(listeners) as [string, Listener][])
      found.set(kind, [...(found.get(kind) ?? []), listener]);
  return found;
}

function momentOf(control: Control, machine: Machine, incarnation: number): Moment {
  const { nowUs: timeUs, quarantined } = control;
  const host = machine.name;
  const isQuarantined = quarantined.size > 0 && quarantined.has(host);
  const blockedUntilUs = machine.incarnation?.busyUntilUs ?? 0;
  if (blockedUntilUs === 0) return { timeUs, host, incarnation, isQuarantined };
  return { timeUs, host, incarnation, isQuarantined, blockedUntilUs };
}

type Delivery = { readonly before: (machine: Machine) => void; readonly after: (host: string) => void };

/** How many records of each kind were delivered so far. */
type Heard = ReadonlyMap<string, { count: number }>;

/** Hands each record to all listeners of its kind, in the order of the tables, between `before` and `after`. */
function deliver(control: Control, nodes: readonly string[], tables: readonly object[], steps: Delivery): Heard {
  const listeners = byKind(tables);
  const heard: Heard = new Map([...listeners.keys()].map((kind) => [kind, { count: 0 }]));
  for (const [kind, ofKind] of listeners) {
    if (kind.startsWith("host.")) continue;
    const tally = heard.get(kind)!;
    control.world.onObservation(kind, (host, incarnation, record, hostIndex) => {
      tally.count++;
      const machine = control.hosts[hostIndex]!; // only hosts of this run observe
      steps.before(machine);
      const moment = momentOf(control, machine, incarnation);
      for (const listener of ofKind) listener(record, moment);
      steps.after(host);
    });
  }
  // What a change of a host brings to light stops the run at the next record: a change may be one of several that a
  // fault makes at once.
  control.onLifecycle((host, change) => {
    if (!nodes.includes(host)) return;
    const machine = control.host(host);
    if (change === "up") steps.before(machine);
    const moment = momentOf(control, machine, machine.incarnationNumber);
    for (const listener of listeners.get(`host.${change}`) ?? []) listener(host, moment);
    const tally = heard.get(`host.${change}`);
    if (tally !== undefined) tally.count++;
  });
  return heard;
}

/**
 * Subscribes to observations without checking them, for targets and counts. Boots and crashes are reported for `nodes`.
 */
export function listenTo<Records>(
  control: Control,
  listeners: Listeners<Records & HostRecords>,
  nodes: readonly string[] = [],
): void {
  deliver(control, nodes, [listeners], { before: () => {}, after: () => {} });
}

export type MonitorWatch = {
  /** The value for `Watch.monitors`. */
  readonly monitors: NonNullable<Watch["monitors"]>;
  /**
   * Notifies the monitors of any new damage to this host's disk. This is automatic before each of the host's
   * observations and at boot. Call it when a client's observation refers to a node.
   */
  readonly noticeHarm: (host: string) => void;
};

/**
 * Feeds observations to the monitors, and stops the run on a violation. Boots, crashes and pauses are reported for
 * `nodes`.
 */
export function watchMonitors<Records>(
  control: Control,
  nodes: readonly string[],
  options: WatchOptions,
  monitors: readonly Monitor<Records>[],
): MonitorWatch {
  const harm = new Map<string, number>();
  const noticeHarm = ({ name: host, disk, incarnationNumber }: Machine): void => {
    const count = disk.lastingHarm.length;
    if (count === 0 || count === (harm.get(host) ?? 0)) return;
    harm.set(host, count);
    for (const monitor of monitors) monitor.forgive?.(host, incarnationNumber, control.nowUs);
  };
  const counts = monitors.map(() => 0);
  // Compared at once: the values may be live state, which changes until the run has stopped.
  const findings = new Map<Violation, Finding>();
  let recordsLeft = Number.POSITIVE_INFINITY;
  const stopAtNew = (host: string): void => {
    if (--recordsLeft === 0) options.onViolation();
    for (let i = 0; i < monitors.length; i++) {
      const { violations } = monitors[i]!;
      if (violations.length === counts[i]) continue;
      const [first] = reportedOf(violations.slice(counts[i]), options);
      counts[i] = violations.length;
      if (!options.hasMonitors || first === undefined) continue;
      const isLeading = first === reportedOf(violations, options)[0];
      if (isLeading) findings.set(first, { comparison: compare(first), timeUs: control.nowUs });
      else if (departureOf(first, options) !== undefined) continue;
      const departure = departureOf(first, options);
      const property = first.property ?? monitors[i]!.name;
      const rule = departure && { designRule: placeOfRule(departure) };
      control.world.trace("property.violated", host, { property, details: first.message, ...rule });
      if (departure === undefined) options.onViolation();
      else recordsLeft = Math.min(recordsLeft, RECORDS_AFTER_DEPARTURE_MAX);
    }
  };
  const tables = monitors.map(({ listens }) => listens);
  const heard = deliver(control, nodes, tables, { before: noticeHarm, after: stopAtNew });
  const judged = monitors.map((monitor) => ({
    name: monitor.name,
    verdict: () => verdictOf(monitor, control.nowUs, heardBy(monitor.listens, heard), findings, options),
  }));
  return { monitors: options.hasMonitors ? judged : [], noticeHarm: (host) => noticeHarm(control.host(host)) };
}

/** What a departure from the design does in a run with this input. */
export function designOptions(
  input: Pick<RunInput, "designRules">,
  { warnsOfDesign, separatesDesignRules }: Behaviours,
  warnings: Set<string>,
): Pick<WatchOptions, "designRules" | "onDeparture"> {
  const designRules = input.designRules ?? (!separatesDesignRules ? "exact" : warnsOfDesign ? "warn" : "current");
  return designRules === "warn"
    ? { designRules: "current", onDeparture: (text) => warnings.add(text) }
    : { designRules };
}

type Finding = { readonly comparison: Comparison; readonly timeUs: number };

/** In an older repro, a design rule counts as an obligation. */
function departureOf({ designRule }: Violation, options: WatchOptions): Error | undefined {
  return options.designRules === "exact" ? undefined : designRule;
}

/** The broken obligations, or else the departures from the design if they fail this run. */
function reportedOf(violations: readonly Violation[], options: WatchOptions): readonly Violation[] {
  const broken = violations.filter((each) => departureOf(each, options) === undefined);
  return broken.length > 0 || options.designRules === "off" || options.onDeparture !== undefined ? broken : violations;
}

/** Boots and crashes count only for a monitor that listens to nothing else. */
function heardBy(listens: object, heard: Heard): number {
  const kinds = Object.keys(listens);
  const own = kinds.filter((kind) => !kind.startsWith("host."));
  return (own.length > 0 ? own : kinds).reduce((sum, kind) => sum + heard.get(kind)!.count, 0);
}

/** Asks the monitor once, at the end. */
function verdictOf(
  monitor: Omit<Monitor<unknown>, "listens">,
  timeUs: number,
  heard: number,
  findings: ReadonlyMap<Violation, Finding>,
  options: WatchOptions,
): Verdict {
  monitor.finish?.(timeUs);
  const { name } = monitor;
  const violations = reportedOf(monitor.violations, options);
  const judged = monitor.judged?.() ?? heard;
  const [first] = violations;
  const kinds = [...new Set(violations.flatMap((each) => each.kinds ?? []))];
  if (first !== undefined) {
    const finding = findings.get(first);
    const departure = departureOf(first, options);
    const designRule = departure && placeOfRule(departure);
    // What follows a departure comes from a model that no longer describes the system.
    const lines = violations.slice(0, designRule ? 1 : SHOWN_MAX).flatMap(linesOf);
    if (designRule) {
      lines[0] = departureText(designRule, lines[0]!);
      lines.push("If you intended that, and the campaign holds without --design-rules, update or delete the rule.");
    }
    const comparison = { ...(finding?.comparison ?? compare(first)), ...(first.kinds?.length && { kinds }) };
    const verdict = violatedVerdict(first.property ?? name, judged, first.message, lines, comparison);
    if (verdict.kind !== "invalid") return verdict;
    // If the run went on, no later fault or step can be the cause.
    const atUs = (finding === undefined ? first.timeUs : designRule ? finding.timeUs : undefined) ?? timeUs;
    const added = { ...(atUs < timeUs && { timeUs: atUs }), ...(designRule && { designRule }) };
    return { ...verdict, evidence: { ...verdict.evidence, ...added, ...(finding && { sort: "safety" }) } };
  }
  const [departure] = monitor.violations;
  if (departure?.designRule !== undefined)
    options.onDeparture?.(departureText(placeOfRule(departure.designRule), departure.message));
  const idle = monitor.idle?.() ?? null;
  return idle === null ? validVerdict(name, judged) : thin(unknownVerdict(name, judged, idle));
}

/** The sentence, with whatever the violation says of itself besides: its numbers, its time, or its rule and host. */
function linesOf({ message, property, host, timeUs, evidence }: Violation): string[] {
  if (evidence !== undefined) {
    const numbers = Object.entries(evidence).map(([name, value]) => `${name}=${value}`);
    return [message, `${property ?? "numbers"}: ${numbers.join(" ")}`];
  }
  if (timeUs !== undefined) return [`${(timeUs / 1000).toFixed(3)} ms: ${message}`];
  if (property === undefined) return [message];
  return [`${property}${host === undefined ? "" : ` at ${host}`}: ${message}`];
}
