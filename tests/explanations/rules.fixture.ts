/** Checks that an explanation has the steps that decide. It reads the trace and the text, and uses no code of explain/. */
import type { Evidence } from "../../checkers/verdict.ts";
import type { StoryLine } from "../../explain/reruns/explain.ts";
import type { RunOutcome } from "../../run/result.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { falseSentences } from "./sentences.fixture.ts";

/** A step that a rule asks for. */
export type Demand = { readonly rule: string; readonly event: number; readonly isMet: boolean };

/** `untilUs`: the time of the last repeat that its line stands for. */
type Step = NonNullable<StoryLine["step"]> & { readonly text: string; readonly untilUs: number };
/** `trace` ends with the violation. */
type Run = {
  readonly trace: readonly TraceRecord[];
  readonly steps: readonly Step[];
};

const field = (record: TraceRecord, name: string): unknown => record.data?.[name];
const spaced = (text: unknown): string => ` ${String(text).replace(/\W+/g, " ")} `;
const has = (text: string, word: unknown): boolean => spaced(text).includes(spaced(word));
const contentOf = (send: TraceRecord): string =>
  ["content", "messages", "requests", "responses"].map((name) => field(send, name)).join("");
const isArrival = (record: TraceRecord): boolean =>
  /^net\.(deliver|data)$/.test(record.action) && !/^rpc-(hello|ticket)$/.test(String(field(record, "type")));
const demand = (rule: string, { event }: TraceRecord, isMet: boolean): Demand => ({ rule, event, isMet });

/** `outcome` must have been traced with contents. */
export function demandsOn(story: readonly StoryLine[], outcome: RunOutcome): Demand[] {
  const evidence = outcome.verdicts.flatMap(({ verdict }) => (verdict.kind === "invalid" ? verdict.evidence : []))[0]!;
  const steps = story.flatMap(({ step, text }) => {
    const until = /like it until ([\d.]+) ms/.exec(text)?.[1];
    return step === null ? [] : { ...step, text, untilUs: until ? Math.round(Number(until) * 1000) : step.timeUs };
  });
  const violation = steps.find(({ mark }) => mark.includes("violation"));
  const trace = outcome.trace.filter(({ event }) => event <= (violation?.event ?? Infinity));
  const run = { trace, steps };
  const downs = trace
    .filter(({ action }) => action === "host.kill" || action === "host.power-loss")
    .map((each) =>
      demand(
        "down",
        each,
        steps.some((step) => covers(step, each) && has(step.text, each.host)),
      ),
    );
  if (violation === undefined)
    return [demand("sort", trace.at(-1)!, evidence.sort === "liveness"), ...downs, ...ofStuckClients(run)];
  const result = trace.findLast(({ event, action }) => event === violation.event && action === "client.ok");
  const ofAny = [...downs, ofStart(run, violation.event)];
  if (violation.text.includes(" begins to hold")) return [...ofAny, ...ofGrant(run, violation)];
  if (result === undefined || !violation.text.includes(" completes ")) return ofAny;
  const call =
    trace
      .slice(0, trace.indexOf(result))
      .findLast((each) => each.action === "client.invoke" && field(each, "process") === field(result, "process")) ??
    result;
  // Sentences stand for the values and the files of their system.
  const isNarrated = story.some(({ text }) => text.includes("without a sentence"));
  const answers = answersOf(run, result).slice(0, 3).filter(contentOf);
  const ofChain = answers.map((send) => demand("chain", send, isShown(run, send)));
  const ofData = isNarrated ? [] : [...ofChain, ...ofValues(run, result, evidence), ...ofFiles(run, call)];
  return [...ofAny, ...ofReplies(run, call), ...ofData];
}

function covers(step: Step, { timeUs }: TraceRecord): boolean {
  return step.timeUs <= timeUs && timeUs <= step.untilUs;
}

function stepsAt({ steps }: Run, record: TraceRecord): Step[] {
  return steps.filter((step) => covers(step, record) && step.text.startsWith(record.host!));
}

/** A trace may have hundreds of thousands of records, so this is a binary search. */
function firstAt({ trace }: Run, event: number): number {
  let low = 0;
  for (let high = trace.length; low < high; ) {
    const middle = (low + high) >> 1;
    if (trace[middle]!.event < event) low = middle + 1;
    else high = middle;
  }
  return low;
}

function lastBefore(run: Run, event: number, isWanted: (record: TraceRecord) => boolean): TraceRecord | undefined {
  for (let at = firstAt(run, event) - 1; at >= 0; at--) if (isWanted(run.trace[at]!)) return run.trace[at];
  return undefined;
}

function sendOf(run: Run, arrival: TraceRecord): TraceRecord | undefined {
  const isDatagram = arrival.action === "net.deliver";
  const from = field(arrival, isDatagram ? "from" : "peer");
  return lastBefore(run, arrival.event, (each) => {
    if (each.host !== from || field(each, "to") !== arrival.host) return false;
    if (isDatagram) return each.action === "net.send" && field(each, "ordinal") === field(arrival, "ordinal");
    const isOwn =
      field(each, "port") === field(arrival, "peerPort") && field(each, "peerPort") === field(arrival, "port");
    return isOwn && field(each, "position") === field(arrival, "position");
  });
}

/** A reply is in the line of its request, and a call of `rpc` has the time of its first datagram. */
function isShown(run: Run, send: TraceRecord): boolean {
  const to = field(send, "to");
  if (stepsAt(run, send).some(({ text }) => has(text, to))) return true;
  const id = /"id":"[\d.]+"/.exec(contentOf(send))?.[0] ?? "";
  const isOfLink = (each: TraceRecord): boolean =>
    [each.host, field(each, "to")].every((host) => host === to || host === send.host);
  return run.trace
    .filter((each) => each.event <= send.event && isOfLink(each) && contentOf(each).includes(id))
    .some((each) => stepsAt(run, each).some(({ text }) => text.includes(` to ${field(each, "to")}: `)));
}

/** The first record of a host in an event, or of the event that began the disk's work. */
function headOf(run: Run, event: number): TraceRecord {
  const own = run.trace.slice(firstAt(run, event), firstAt(run, event + 1));
  const head = own.find(({ action }) => !action.startsWith("nemesis.")) ?? own[0]!;
  return head.action.startsWith("disk.") && head.cause > 0 ? headOf(run, head.cause) : head;
}

function ofStart(run: Run, event: number): Demand {
  const head = headOf(run, event);
  const send = isArrival(head) ? sendOf(run, head) : undefined;
  const own = stepsAt(run, head);
  if (send) return demand("start", head, isShown(run, send) || own.some(({ text }) => has(text, send.host)));
  if (head.cause === 0) return demand("start", head, own.length > 0);
  const isTimer = own.some(({ text }) => /timer|timeout/.test(text));
  const cause = run.trace.find((each) => each.event === head.cause);
  if (!isTimer && cause?.timeUs === head.timeUs) return ofStart(run, head.cause);
  return demand(
    "start",
    head,
    isTimer || (!/^(host\.observe|client\.ok|property)/.test(head.action) && own.length > 0),
  );
}

function ofReplies(run: Run, call: TraceRecord): Demand[] {
  const during = run.trace.filter(({ event }) => event > call.event);
  const received = during.flatMap((each) => (each.host === call.host && isArrival(each) && sendOf(run, each)) || []);
  const late = during.filter(
    (each) => each.action === "net.send" && field(each, "to") === call.host && !received.includes(each),
  );
  return [
    ...received.filter(contentOf).map((send) => demand("reply", send, isShown(run, send))),
    ...late.flatMap((send) =>
      stepsAt(run, send)
        .filter(({ text }) => text.includes(` to ${call.host}`) && !received.some(({ event }) => event === send.event))
        .filter(({ timeUs }) => timeUs === send.timeUs)
        .map(({ text, mark }) => demand("late", send, /arrives after the call|never arrives/.test(text + mark))),
    ),
  ];
}

/** The trace does not say when a call of `acquire` began, but its last request is within it. */
function ofGrant(run: Run, { event, text }: Step): Demand[] {
  const asked = lastBefore(run, event, (each) => each.action === "net.send" && text.startsWith(`${each.host} `));
  return asked === undefined ? [] : ofReplies(run, asked);
}

/** Only for results that are one value, such as "v3". */
function ofValues(run: Run, result: TraceRecord, { proof }: Evidence): Demand[] {
  const isValue = (value: unknown): boolean => typeof value === "string" && /^[a-z]+\d+$/.test(value);
  const carrying = (value: unknown): TraceRecord[] =>
    run.trace.filter((each) => isArrival(each) && has(contentOf(sendOf(run, each) ?? each), value));
  const wrong = field(result, "result") ?? field(result, "value");
  const arrivals = isValue(wrong) ? carrying(wrong) : [];
  const demands: Demand[] = [];
  for (let entry = arrivals.findLast(({ host }) => host === result.host); entry !== undefined; ) {
    const send: TraceRecord = sendOf(run, entry)!;
    demands.push(demand("value", send, isShown(run, send)));
    entry = arrivals.find(({ host, event }) => host === send.host && event <= send.event);
  }
  const lost = proof.findLast(
    ({ input, callUs }) => isValue(input) && input !== wrong && callUs < result.timeUs,
  )?.input;
  return lost === undefined ? demands : [...demands, ...ofLostValue(run, result, lost, carrying(lost))];
}

/** The messages that a result came from: the reply, the message that caused it, and so on. */
function answersOf(run: Run, result: TraceRecord): TraceRecord[] {
  const sends = [];
  for (let arrival = headOf(run, result.event); isArrival(arrival); ) {
    const send = sendOf(run, arrival);
    if (send === undefined || send.host === result.host) break;
    sends.push(send);
    arrival = headOf(run, send.event);
  }
  return sends;
}

/**
 * If the value reached a host that the result came from, a step shows it at one. Otherwise, a step shows it at any
 * host. The trace has only the beginning of a datagram, so a step may show an
 * arrival that `arrivals` lacks.
 */
function ofLostValue(run: Run, result: TraceRecord, value: unknown, arrivals: readonly TraceRecord[]): Demand[] {
  const sources = answersOf(run, result).map(({ host }) => host);
  const isOfSource = ({ text }: Step): boolean => sources.some((host) => has(text, host));
  const places = run.steps.filter(({ text }) => has(text, value) && /appends|writes| to /.test(text));
  const place = places.find(isOfSource);
  const reached = arrivals.findLast(({ host }) => host === sources[0]);
  const isShownThere = place !== undefined || (!reached && places.length > 0);
  return arrivals.slice(-1).map((each) => demand("lost", reached ?? each, isShownThere));
}

/** Each write that the call began, at its client or with one of its messages. */
function ofFiles(run: Run, call: TraceRecord): Demand[] {
  // A client may begin several calls in one event. A message with only another one's key is that call's.
  const together = run.trace.filter(({ event, action }) => event === call.event && action === "client.invoke");
  const hasKeyOf = (send: TraceRecord, invoke: TraceRecord): boolean => has(contentOf(send), field(invoke, "key"));
  const isOfCall = (send: TraceRecord | undefined): boolean =>
    send?.event === call.event && (hasKeyOf(send, call) || !together.some((other) => hasKeyOf(send, other)));
  return run.trace.flatMap((write) => {
    if (write.event < call.event || !/^disk\.(write|append)$/.test(write.action)) return [];
    const head = headOf(run, write.event);
    if (head.event !== call.event && !(isArrival(head) && isOfCall(sendOf(run, head)))) return [];
    const steps = [...stepsAt(run, head), ...stepsAt(run, write)];
    return demand(
      "file",
      write,
      steps.some(({ text }) => /appends|write/.test(text)),
    );
  });
}

function ofStuckClients(run: Run): Demand[] {
  const clients = new Set(run.trace.flatMap(({ action, host }) => (action === "client.invoke" ? [host] : [])));
  return [...clients].flatMap((client) => {
    const own = run.trace.filter(({ host }) => host === client);
    const since = own.slice(own.findLastIndex(({ action }) => action === "client.ok") + 1);
    const failing = since.find((each) => each.action.startsWith("client.") && field(each, "error") !== undefined);
    if (failing === undefined) return [];
    const word = /\w+/.exec(JSON.stringify(field(failing, "error")))?.[0];
    const last = own.findLast(
      (each) => /^net\.(open|end|refused)$/.test(each.action) || (each.action === "net.close" && field(each, "error")),
    );
    return [
      demand(
        "error",
        failing,
        stepsAt(run, failing).some(({ text }) => has(text, word)),
      ),
      ...(last
        ? [
            demand(
              "connection",
              last,
              run.steps.some((step) => covers(step, last) && has(step.text, client)),
            ),
          ]
        : []),
    ];
  });
}

/** The unmet demands, such as "reply #41", and the sentences that the trace contradicts. */
export function brokenRules(story: readonly StoryLine[], outcome: RunOutcome): string[] {
  const unmet = demandsOn(story, outcome).flatMap(({ rule, event, isMet }) => (isMet ? [] : `${rule} #${event}`));
  return [...unmet, ...falseSentences(story, outcome)];
}
