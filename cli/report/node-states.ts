/**
 * Describes each node of a run stopped by `replay --until`: its latest observations and log lines, and how much of each
 * file is durable.
 */
import type { Recording, Report } from "../../explain/reruns/recording.ts";
import type { NodeState } from "../../run/result.ts";
import type { PlainData } from "../../sim/host.ts";
import { STATE } from "../../sim/channel.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { grouped, table } from "./style.ts";
import { describeRecord } from "../../explain/trace/describe.ts";
import { withCommas, wrapped } from "./style.ts";

export type NodeReport = NodeState & {
  /**
   * The latest fields of each observation that the node published since its last boot, keyed by the observation's name.
   */
  readonly observed: { readonly [kind: string]: Observation };
  /** The last lines that the node logged or printed, oldest first, including those of earlier boots. */
  readonly logged: readonly LoggedLine[];
};

type Observation = { readonly timeUs: number; readonly fields: { readonly [name: string]: PlainData | undefined } };
type LoggedLine = { readonly timeUs: number; readonly text: string };

const LINES_LOGGED_MAX = 3;
const WIDTH_MAX = 80;

/** Returns a report for each node of a run that was stopped at a given virtual time. */
export function nodeReports({ outcome: { trace, nodes = [] }, reports }: Recording): readonly NodeReport[] {
  return nodes.map((node) => {
    const own = trace.filter(({ host }) => host === node.name);
    const logged = own.filter(({ action }) => action === "host.log" || action === "host.print");
    return {
      ...node,
      observed: withNested(
        observedIn(own),
        reports.filter(({ host }) => host === node.name),
      ),
      logged: logged
        .slice(-LINES_LOGGED_MAX)
        .map((record) => ({ timeUs: record.timeUs, text: describeRecord(record) })),
    };
  });
}

/**
 * Accumulates a host's observations since its last boot. Each record has only the fields that changed, except that the
 * first after a boot has all.
 */
function observedIn(records: readonly TraceRecord[]): NodeReport["observed"] {
  let observed: Record<string, Observation> = {};
  for (const { action, timeUs, data } of records) {
    if (action === "host.boot") observed = {};
    if (action !== "host.observe") continue;
    const { observed: kind, $removed, $sinceUs: _, ...changed } = data!; // Every observation record has data.
    const name = String(kind);
    // For a host's exposed state, skip the nested values, which the trace records as one field per path. `withNested`
    // adds them in a shorter form.
    const isKept = ([field, value]: [string, unknown]): boolean =>
      name !== STATE || !(/[.[]/.test(field) || Object(value) === value || Object($removed).includes?.(field));
    const fields = Object.entries({ ...observed[name]?.fields, ...changed }).filter(isKept);
    observed[name] = { timeUs, fields: Object.fromEntries(fields) };
  }
  return observed;
}

/**
 * Adds the observations' lists and nested objects, such as a configuration, as text. The trace itself records only
 * numbers, strings and booleans.
 */
function withNested(observed: NodeReport["observed"], reports: readonly Report[]): NodeReport["observed"] {
  return Object.fromEntries(
    Object.entries(observed).map(([kind, { timeUs, fields }]) => {
      const last = reports.findLast((report) => report.kind === kind && report.fields !== null);
      const nested = Object.entries(last?.fields ?? {}).filter(([name, text]) => !(name in fields) && text !== "null");
      return [kind, { timeUs, fields: { ...fields, ...Object.fromEntries(nested) } }];
    }),
  );
}

/** Formats the node reports in at most 80 columns. Only a long file path or a single long value can exceed that. */
export function nodeLines(reports: readonly NodeReport[]): readonly string[] {
  return reports.flatMap(({ name, state, incarnation, observed, logged, files }) => {
    const seen = Object.entries(observed).flatMap(([kind, { timeUs, fields }]) => {
      // Omit null fields, and fields that merely repeat the host's own name.
      const shown = Object.entries(fields).filter(([, value]) => value !== null && value !== name);
      return listLines(
        `${kind} at ${ms(timeUs)}:`,
        shown.map(([field, value]) => `${field} ${value}`),
      );
    });
    const sizes = table(
      files.map(({ path, bytes, durableBytes }) => [
        path,
        `${grouped(bytes)} bytes`,
        `${durableBytes === bytes ? "all" : grouped(durableBytes)} durable`,
      ]),
    );
    return [
      `${name}  ${state}, boot ${incarnation}`,
      ...section("observed", seen),
      ...section(
        "logged",
        logged.flatMap(({ timeUs, text }) => listLines(ms(timeUs), [text])),
      ),
      ...section("files", sizes),
    ];
  });
}

function section(title: string, lines: readonly string[]): readonly string[] {
  return (lines.length === 0 ? ["nothing"] : lines).map((line, i) => `  ${(i === 0 ? title : "").padEnd(9)} ${line}`);
}

const MARGIN = 12;

/** Formats `head` followed by a comma-separated list, wrapped onto as many lines as needed. */
function listLines(head: string, words: readonly string[]): readonly string[] {
  return wrapped("", [head, ...withCommas(words)], WIDTH_MAX - MARGIN, "  ");
}

function ms(us: number): string {
  return `${(us / 1000).toFixed(3)} ms`;
}
