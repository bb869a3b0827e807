/** Which routes the probe has reached, which it has not, and which fail without any fault, as the user sees it. */
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { endsAs } from "../../services/discovery/unsent.ts";
import { ACCEPTABLE_KINDS } from "../../services/gaps.ts";
import { isWriteStep, namesOf } from "../../services/flows/flow.ts";
import { type Answer, type Application, isWrite, type Known, type Looked } from "../../services/probe/looked.ts";
import { escapeControls } from "../../runtime/text/printable.ts";
import { counted } from "../report/style.ts";

/** A request that fails without any fault. */
export type Failure = Answer & Partial<Pick<Known, "body">> & { readonly isCrash: boolean };

export type Coverage = {
  /** The status of each write route that works. The episodes decide whether it is tested. */
  readonly reached: ReadonlyMap<string, number>;
  /** The response of each other one, and the handlers that hide their routes. */
  readonly gaps: ReadonlyMap<string, string>;
  /** For the scenario. */
  readonly routes: NonNullable<Application["routes"]>;
};

export type Rule = Pick<Application, "needsEvidence" | "acceptGaps">;

type Probed = Pick<Looked, "spoken" | "replayed" | "unreached">;

const RESPONSE_CHARS_MAX = 90;
/** More are only counted. */
const READS_SHOWN_MAX = 6;
const FLOWS_SHOWN_MAX = 5;
const FAILURES_SHOWN_MAX = 5;
const REFUSAL = /\bGuestError: (.*)/;

/** The rule of a new scenario. Throws UsageError if `--accept-gaps` names an unknown kind. */
export function ruleOf(flags: readonly string[] = []): Rule {
  const given = flags.flatMap((each) => each.split(","));
  const acceptGaps = ACCEPTABLE_KINDS.filter((kind) => given.includes(kind));
  const unknown = given.find((each) => !acceptGaps.some((kind) => kind === each));
  if (unknown !== undefined)
    throw new UsageError(`--accept-gaps must be one of ${ACCEPTABLE_KINDS.join(", ")}, not ${quoted(unknown)}.`);
  return { needsEvidence: true, ...(acceptGaps.length > 0 && { acceptGaps }) };
}

export function requestsOf({ spoken }: Pick<Looked, "spoken">): readonly Known[] {
  return Object.values(spoken).flatMap((each) => (each.speaks === "http" ? each.requests : []));
}

/** The routes that are known without asking the application. */
type Listed = {
  /** The writes in its sources. */
  readonly declared?: readonly string[];
  /** The writes that an importer had to leave out. */
  readonly omitted?: readonly string[] | undefined;
  /** Those that the caller adds to the scenario itself. */
  readonly documented?: readonly string[];
};

/** Without flows, the requests that need no other are tested. */
export function coverageOf(
  looked: Probed,
  usesFlows: boolean,
  { declared = [], omitted = [], documented = [] }: Listed = {},
): Coverage {
  const steps = looked.replayed.flatMap(({ flow }) => flow.steps).filter(isWriteStep);
  // A test may expect a refusal.
  const done = steps.filter(({ status }) => status! < 400);
  const alone = requestsOf(looked).filter(({ isAlone, method }) => !usesFlows && isAlone && isWrite(method));
  const reached = new Map([
    ...done.flatMap((step) => namesOf(step).map((name) => [name, step.status!] as const)),
    ...alone.map(({ route, status }) => [route, status!] as const),
  ]);
  const dropped = looked.replayed.flatMap((each) => each.dropped);
  const crashes = failuresOf(looked).filter(({ isCrash }) => isCrash);
  const refused = requestsOf(looked)
    .filter(({ method, route }) => isWrite(method) && !reached.has(route))
    .map((known): [string, string] => {
      const again = dropped.findLast(({ route }) => route === known.route);
      if (known.isAccepted && again !== undefined) return [known.route, `in a new boot: ${responseOf(again)}`];
      if (known.isAccepted && !usesFlows) return [known.route, "it needs a flow, and --durable uses none"];
      const isCrash = (known.status ?? 0) < 400 && crashes.some(({ route }) => route === known.route);
      return [known.route, isCrash ? "it ends the program" : responseOf(known)];
    });
  const hidden = Object.values(looked.spoken).flatMap((each) =>
    each.speaks === "http" ? Object.entries(each.gaps) : [],
  );
  const supplied = looked.replayed.filter(({ isDiscovered }) => !isDiscovered);
  // A step that was meant to work shows a route, and why that is not reached. Only a whole list of routes can refute it.
  const isListWhole = hidden.length === 0 && requestsOf(looked).length > 0;
  const failed = supplied
    .flatMap((each) => each.dropped)
    .filter(({ route, isWrite }) => isWrite && !refused.some(([other]) => other === route))
    .filter(({ isSent, status }) => !isListWhole || (isSent && status !== 404))
    .map((each): [string, string] => [each.route, responseOf(each)]);
  const named = [
    ...requestsOf(looked).map(({ route }) => route),
    ...documented,
    ...reached.keys(),
    ...failed.map(([route]) => route),
  ];
  const unserved = [
    ...declared.map((route): [string, string] => [route, "the sources declare it, but no request has reached it"]),
    ...(isListWhole ? [] : omitted).map((route): [string, string] => [route, "its request could not be imported"]),
  ].filter(([route]) => ![...named, ...done.map(({ request }) => request)].some((other) => endsAs(other, route)));
  const isSent = (route: string, action: string): boolean =>
    done.some(
      (step) =>
        namesOf(step).includes(route) &&
        JSON.stringify([step.request, step.body])
          .split(/[^\w.-]/)
          .includes(action.split("=")[1]!),
    );
  const unsent = requestsOf(looked).flatMap(({ route, actions = [] }) =>
    (reached.has(route) ? actions : [])
      .filter((action) => !isSent(route, action))
      .map((action): [string, string] => [`${route} ${action}`, "its handler has this action, and no flow sends it"]),
  );
  const gaps = new Map(
    [...refused, ...hidden, ...failed, ...unserved, ...unsent, ...Object.entries(looked.unreached ?? {})].filter(
      ([route]) => !reached.has(route),
    ),
  );
  // A route that only a supplied flow lists closes the gap of the handler that hides it. A guess does not.
  const sent = supplied.flatMap(({ flow }) => flow.steps.flatMap(namesOf));
  const listed = requestsOf(looked).filter(
    ({ route, isUndeclared, isAccepted }) => !isUndeclared || (isAccepted && !sent.includes(route)),
  );
  const routes = Object.fromEntries([
    ...listed.map((known) => [
      known.route,
      known.isAccepted || sent.includes(known.route) ? {} : { gap: responseOf(known) },
    ]),
    ...hidden.filter(([route]) => reached.has(route)).map(([route]) => [route, {}]),
    ...[...gaps].map(([route, gap]) => [route, { gap }]),
  ]);
  return { reached, gaps, routes };
}

/** The routes of one port. */
export function routeLines(requests: readonly Known[], { reached }: Coverage): string[] {
  const reads = requests.filter(({ method }) => !isWrite(method));
  const isShort = reads.length <= READS_SHOWN_MAX;
  const shown = requests.filter(({ method, route }) => (isWrite(method) ? reached.has(route) : isShort));
  const width = Math.max(...shown.map(({ route }) => route.length));
  const lines = shown.map((known) => {
    const { route, path, status, keeps, isIdempotent } = known;
    const notes = [...(keeps === null ? [] : [`read back by GET ${path}`]), ...(isIdempotent ? ["idempotent"] : [])];
    return [
      "",
      route.padEnd(width),
      reached.get(route) ?? (known.isAccepted ? status : responseOf(known)),
      ...notes,
    ].join("  ");
  });
  const working = reads.filter(({ isAccepted }) => isAccepted).length;
  return [...(isShort ? [] : [`  ${working} of ${reads.length} GET routes work`]), ...lines];
}

/** The flows that lost steps. */
export function flowLines(looked: Probed): string[] {
  const pruned = looked.replayed.filter(({ dropped }) => dropped.length > 0);
  const flows = pruned.slice(0, FLOWS_SHOWN_MAX).map(({ flow, dropped }) => {
    const { name, steps } = flow;
    const first = `${dropped[0]!.route}: ${responseOf(dropped[0]!)}`;
    return escapeControls(
      `flow ${name}: ${steps.length} of ${counted(steps.length + dropped.length, "step")} work in a new boot (${first})`,
    );
  });
  return [
    ...flows,
    ...(pruned.length > flows.length ? [`${counted(pruned.length - flows.length, "other flow")} also lost steps`] : []),
  ];
}

/** Crashes, and the 5xx statuses and silences of requests without a guessed part. One for each route. */
export function failuresOf(looked: Probed): Failure[] {
  const crashes = Object.values(looked.spoken).flatMap((each) => (each.speaks === "http" ? each.crashes : []));
  // No guess excuses a connection that is closed without a response.
  const errors = [
    ...requestsOf(looked).filter(
      ({ status, isGuessed, isClosed, isRefused }) => isClosed || ((status ?? 500) >= 500 && !isGuessed && !isRefused),
    ),
    ...looked.replayed.flatMap(({ dropped }) => dropped.filter(({ isClosed }) => isClosed)),
  ];
  const all = [
    ...crashes.map((each) => ({ ...each, isCrash: true })),
    ...looked.replayed.flatMap(({ dropped }) => dropped.filter(({ isCrash }) => isCrash)),
    ...errors.map((each) => ({ ...each, isCrash: false })),
  ];
  return all.filter(({ route }, i) => all.findIndex((other) => other.route === route) === i);
}

/** The request, the response and the log of each. */
export function failingLines(failures: readonly Failure[]): string[] {
  const rest = failures.slice(FAILURES_SHOWN_MAX).map(({ route }) => route);
  return [
    ...failures
      .slice(0, FAILURES_SHOWN_MAX)
      .flatMap(({ method, path, body, status, text, log = [], isCrash }) => [
        "",
        `${method} ${path} ${isCrash ? "ends the program" : "fails"} without any fault`,
        ...(body === undefined ? [] : [`  guessed body: ${JSON.stringify(body)}`]),
        `  response: ${status ?? "none,"} ${text.replace(/\s+/g, " ")}`,
        ...(log.length === 0 ? ["  the log has nothing about it"] : ["  log:", ...log.map((line) => `    ${line}`)]),
      ]),
    ...(rest.length === 0 ? [] : ["", `These also fail: ${rest.join(", ")}`]),
  ];
}

/** What Seedbed cannot run for this request, such as a native add-on. Such a failure is not the service's. */
export function refusalOf({ log = [] }: Answer): string | undefined {
  return REFUSAL.exec(log.join("\n"))?.[1];
}

/** One line for each cause. */
export function refusalLines(looked: Probed): string[] {
  const refusals = [...failuresOf(looked), ...requestsOf(looked)].flatMap((each) => {
    const refusal = refusalOf(each);
    return refusal === undefined ? [] : [[refusal, `${each.method} ${each.path} fails. ${refusal}`] as const];
  });
  return [...new Map(refusals.toReversed()).values()];
}

/** The status and the message of a response, on one line. */
function responseOf({ status, text, isRefused }: Answer): string {
  if (isRefused) return escapeControls(text);
  const messages = [
    ...text.matchAll(/"(?:messages?|msg|errors?|errorMessage|detail|body)":\s*\[?\s*"((?:[^"\\]|\\.)+)"/g),
  ].map(([, each]) => each!);
  const longest = messages.sort((x, y) => y.length - x.length)[0]?.replaceAll('\\"', '"');
  const page = /<pre>(.*?)(?:<br>|<\/pre>)/s.exec(text)?.[1];
  const message = (longest ?? page ?? text).replace(/\s+/g, " ").trim().slice(0, RESPONSE_CHARS_MAX);
  return escapeControls(`${status ?? ""} ${message}`.trim());
}
