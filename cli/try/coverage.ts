/**
 * Computes and formats which routes the probe (the fault-free first run of `seedbed try`) reached, which it did not,
 * and which fail without any fault.
 */
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { endsAs } from "../../services/discovery/unsent.ts";
import { ACCEPTABLE_KINDS } from "../../services/gaps.ts";
import { isWriteStep, namesOf } from "../../services/flows/flow.ts";
import {
  type RequestResult,
  type Application,
  isWrite,
  type KnownRoute,
  type ProbeResult,
} from "../../services/probe/probe-result.ts";
import { escapeControls } from "../../runtime/text/printable.ts";
import { counted } from "../report/style.ts";

/** A request that fails without any fault. */
export type Failure = RequestResult & Partial<Pick<KnownRoute, "body">> & { readonly isCrash: boolean };

export type Coverage = {
  /**
   * The HTTP status of each write route that worked in the probe. Whether a route counts as tested is decided later, by
   * its episodes.
   */
  readonly reached: ReadonlyMap<string, number>;
  /**
   * For each write route that was not reached, the reason, such as its error response. Also lists handlers whose routes
   * cannot be determined.
   */
  readonly gaps: ReadonlyMap<string, string>;
  /** The `routes` field of the generated scenario. */
  readonly routes: NonNullable<Application["routes"]>;
};

export type Rule = Pick<Application, "needsEvidence" | "acceptGaps">;

type Probed = Pick<ProbeResult, "spoken" | "replayed" | "unreached">;

const RESPONSE_CHARS_MAX = 90;
/** If there are more read routes than this, they are only counted, not listed. */
const READS_SHOWN_MAX = 6;
const FLOWS_SHOWN_MAX = 5;
const FAILURES_SHOWN_MAX = 5;
const REFUSAL = /\bGuestError: (.*)/;

/**
 * Returns the verdict options of a generated scenario, from the values of `--accept-gaps`. Throws UsageError if a value
 * is not a known kind of gap.
 */
export function ruleOf(flags: readonly string[] = []): Rule {
  const given = flags.flatMap((each) => each.split(","));
  const acceptGaps = ACCEPTABLE_KINDS.filter((kind) => given.includes(kind));
  const unknown = given.find((each) => !acceptGaps.some((kind) => kind === each));
  if (unknown !== undefined)
    throw new UsageError(`--accept-gaps must be one of ${ACCEPTABLE_KINDS.join(", ")}, not ${quoted(unknown)}.`);
  return { needsEvidence: true, ...(acceptGaps.length > 0 && { acceptGaps }) };
}

export function requestsOf({ spoken }: Pick<ProbeResult, "spoken">): readonly KnownRoute[] {
  return Object.values(spoken).flatMap((each) => (each.speaks === "http" ? each.requests : []));
}

/** Routes that are known from the project's files, without sending requests to the application. */
type Listed = {
  /** The write routes that the application's source code declares. */
  readonly declared?: readonly string[];
  /** The write routes whose requests could not be imported from the project's request files. */
  readonly omitted?: readonly string[] | undefined;
  /** Routes that the caller itself adds to the scenario. */
  readonly documented?: readonly string[];
};

/**
 * Computes which write routes the probe reached. If `usesFlows` is false, a route counts as reached if its request
 * works without an earlier request.
 */
export function coverageOf(
  looked: Probed,
  usesFlows: boolean,
  { declared = [], omitted = [], documented = [] }: Listed = {},
): Coverage {
  const steps = looked.replayed.flatMap(({ flow }) => flow.steps).filter(isWriteStep);
  // A flow may expect an error status, but only successful steps count as reaching a route.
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
  // A failed step of a supplied flow shows that its route exists, and why it was not reached. Only if the list of
  // routes is complete is a 404 or an unsent step taken to mean that there is no such route.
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
  // A handler whose routes cannot be listed stops counting as a gap once a supplied flow reaches one of them. A guessed
  // request does not have that effect.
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

/** Formats the routes found on one port, each with its response status. */
export function routeLines(requests: readonly KnownRoute[], { reached }: Coverage): string[] {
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

/** Returns a line for each flow in which some steps failed when it was replayed in a fresh boot. */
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

/**
 * Returns the requests that fail without any fault, one per route: those that crash the program or close the
 * connection, and those with no guessed part that get a 5xx status or no response.
 */
export function failuresOf(looked: Probed): Failure[] {
  const crashes = Object.values(looked.spoken).flatMap((each) => (each.speaks === "http" ? each.crashes : []));
  // A connection that is closed without a response counts as a failure even if part of the request was guessed.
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

/** Formats the requests that fail without any fault, each with its response and log lines. */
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

/**
 * Returns the message that says what Seedbed could not simulate for this request, such as a native add-on, or
 * undefined. Such a failure is not a bug of the service.
 */
export function refusalOf({ log = [] }: RequestResult): string | undefined {
  return REFUSAL.exec(log.join("\n"))?.[1];
}

/**
 * Returns one line for each distinct thing that Seedbed could not simulate, with a request that failed because of it.
 */
export function refusalLines(looked: Probed): string[] {
  const refusals = [...failuresOf(looked), ...requestsOf(looked)].flatMap((each) => {
    const refusal = refusalOf(each);
    return refusal === undefined ? [] : [[refusal, `${each.method} ${each.path} fails. ${refusal}`] as const];
  });
  return [...new Map(refusals.toReversed()).values()];
}

/** Formats the status and the error message of a response on one line. */
function responseOf({ status, text, isRefused }: RequestResult): string {
  if (isRefused) return escapeControls(text);
  const messages = [
    ...text.matchAll(/"(?:messages?|msg|errors?|errorMessage|detail|body)":\s*\[?\s*"((?:[^"\\]|\\.)+)"/g),
  ].map(([, each]) => each!);
  const longest = messages.sort((x, y) => y.length - x.length)[0]?.replaceAll('\\"', '"');
  const page = /<pre>(.*?)(?:<br>|<\/pre>)/s.exec(text)?.[1];
  const message = (longest ?? page ?? text).replace(/\s+/g, " ").trim().slice(0, RESPONSE_CHARS_MAX);
  return escapeControls(`${status ?? ""} ${message}`.trim());
}
