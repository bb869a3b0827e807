/**
 * Checks the notes, closing lines and labels of an explanation against its trace, with no code of explain/. A kind of
 * note that this file does not know counts as false, so that each new kind gets a check.
 */
import type { StoryLine } from "../../explain/reruns/explain.ts";
import type { RunOutcome } from "../../run/result.ts";
import type { TraceRecord } from "../../sim/trace.ts";

type Check = readonly [pattern: RegExp, isTrue: (parts: string[], outcome: RunOutcome) => boolean];

const usOf = (ms: string | undefined): number => Math.round(Number(ms) * 1000);
const textOf = ({ data }: TraceRecord): string => JSON.stringify(data ?? {}).replaceAll("\\", "");
const sendsOf = ({ trace }: RunOutcome, host: string | undefined): TraceRecord[] =>
  trace.filter((each) => each.host === host && /^net\.(send|write)$/.test(each.action));
const strikesOf = ({ trace }: RunOutcome): TraceRecord[] => trace.filter(({ action }) => action === "nemesis.strike");

const CHECKS: readonly Check[] = [
  [/^Fails without any injected fault/, (_, outcome) => strikesOf(outcome).length === 0],
  [
    /\bthe ([a-z-]+)(?: \(\S+\))? on [^;]*? at ([\d.]+) ms for/,
    ([kind, at], outcome) =>
      strikesOf(outcome).some(({ timeUs, data }) => timeUs === usOf(at) && data!["kind"] === kind),
  ],
  [
    /^(\w+)[^:]*: .*has sent nothing since ([\d.]+) ms/,
    ([host, at], run) => sendsOf(run, host).at(-1)?.timeUs === usOf(at),
  ],
  [
    /^(\w+)[^:]*: .*last sent (\S+) at ([\d.]+) ms, and keeps sending only/,
    ([host, type, at], run) =>
      sendsOf(run, host).findLast(({ data }) => (data!["type"] ?? "data") === type)?.timeUs === usOf(at),
  ],
  [
    /^(\S+) has had no successful operation since it invoked .* at ([\d.]+) ms(?:;| \(|$)/,
    ([host, at], { trace }) =>
      !trace.some((each) => each.host === host && each.action === "client.ok" && each.timeUs > usOf(at)),
  ],
  [
    /^(\S+) sends nothing between ([\d.]+) ms and the error at ([\d.]+) ms/,
    ([host, from, to], run) => sendsOf(run, host).every(({ timeUs }) => timeUs <= usOf(from) || timeUs >= usOf(to)),
  ],
  [
    /^(\S+) sent these before (?:the fault|#(\d+)), and never after: (.*)/,
    ([host, event, heads], run) => {
      const turn = event === undefined ? (strikesOf(run).at(-1)?.event ?? Infinity) : Number(event);
      const later = sendsOf(run, host).filter((each) => each.event > turn);
      const whole = heads!.split("; ").filter((head) => !head.includes("…"));
      return whole.every((head) => later.every((each) => !textOf(each).includes(`"${head}"`)));
    },
  ],
  [
    /^(\S+) .* to (\S+) at ([\d.]+) ms \(#\d+\), and has not tried to connect again/,
    ([host, peer, at], { trace }) =>
      !trace.some(
        ({ timeUs, host: own, data }) =>
          timeUs > usOf(at) &&
          data?.["segment"] === "syn" &&
          (own === host ? data["to"] === peer : own === peer && data["from"] === host),
      ),
  ],
  [
    /^(\S+) has got no reply from (\S+) to its request at [\d.]+ ms \(#(\d+)\)/,
    ([host, to, event], run) =>
      sendsOf(run, host).some((each) => each.event === Number(event) && each.data!["to"] === to),
  ],
  [/^The programs report no state/, (_, { trace }) => trace.every(({ action }) => action !== "host.observe")],
];
/** The notes that state nothing about the trace: the count of lines, and the code of a script. */
const OTHER_NOTES = /^(?:Left out: |<script)/;

/** True if the hosts that restart "likewise" do so at the step's time, or by the time that the remark gives. */
function isEchoTrue(text: string, stepUs: number, { trace }: RunOutcome): boolean {
  const [, hosts, last] = /^\S+ restarts .*\(likewise ([\w, ]+?)(?: (?:at|by) ([\d.]+) ms)?\)/.exec(text) ?? [];
  const untilUs = last === undefined ? stepUs : usOf(last);
  const boots = trace.filter(({ action, timeUs }) => action === "host.boot" && stepUs <= timeUs && timeUs <= untilUs);
  const names = hosts?.replace(/ and \d+ more/, "").split(", ") ?? [];
  return names.every((name) => boots.some(({ host }) => host === name));
}

/** True unless a step says that its receiver sends nothing on receiving it, and that receiver sends in the same event. */
function isSilenceTrue(text: string, record: number | undefined, { trace }: RunOutcome): boolean {
  const send = trace[record ?? -1];
  if (!/ nothing on receiving /.test(text) || send?.action !== "net.send") return true;
  const { to, ordinal } = send.data!;
  const own = trace.filter(({ host }) => host === to);
  const arrival = own.find(
    ({ action, data }) => action === "net.deliver" && data!["from"] === send.host && data!["ordinal"] === ordinal,
  );
  return !own.some(({ action, event }) => action === "net.send" && event === arrival?.event);
}

export function falseSentences(story: readonly StoryLine[], outcome: RunOutcome): string[] {
  const violation = story.find(({ step }) => step?.mark.split(", ").includes("violation"))?.step;
  // A scenario's sentences bring their own legends.
  const hasLegends = story.some(({ text }) => text.includes("without a sentence"));
  const isTrue = ({ part, text, step }: StoryLine): boolean => {
    if (step !== null) {
      const [, index] = /(?:transaction|entry) (\d+)/.exec(step.mark) ?? [];
      const entry = outcome.history.find((each) => each.index === Number(index));
      const isLabelTrue =
        index === undefined || (entry !== undefined && entry.timeUs <= step.timeUs && text.includes(entry.f));
      return (
        isLabelTrue &&
        isEchoTrue(text, step.timeUs, outcome) &&
        isSilenceTrue(text, step.record, outcome) &&
        (!step.mark.includes("afterwards") || step.event > (violation?.event ?? 0))
      );
    }
    const results = CHECKS.flatMap(([pattern, check]) => {
      const match = pattern.exec(text);
      return match === null ? [] : check(match.slice(1), outcome);
    });
    return results.every(Boolean) && (part !== "note" || results.length > 0 || OTHER_NOTES.test(text) || hasLegends);
  };
  return story.filter((line) => !isTrue(line)).map(({ text }) => `false: ${text}`);
}
