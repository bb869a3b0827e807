/** Builds notes on the connections of a run that did not pass: half-open connections, and ports that never replied. */
import type { Control } from "../../sim/control.ts";
import type { Unanswered } from "../../sim/net/contacts.ts";

/** The prefix of each note about a port that never replied. */
export const UNANSWERED = "no operation succeeded, and ";

/**
 * A connection counts as half open once one side has been gone for this long. Until then, a reset may still be in
 * transit.
 */
export const HALF_OPEN_US_MIN = 1_000_000;
const SHOWN_MAX = 2;

export function halfOpenNotes({ network, nowUs }: Control): string[] {
  // Prefer the client's end: a client that waits for a reply matters more often than a server that keeps an idle
  // connection.
  const [first, ...rest] = network
    .halfOpenConnections()
    .filter(({ sinceUs }) => nowUs - sinceUs >= HALF_OPEN_US_MIN)
    .sort((x, y) => Number(y.isConnecting) - Number(x.isConnecting) || x.sinceUs - y.sinceUs);
  if (first === undefined) return [];
  const { host, peer, port, isConnecting, sinceUs } = first;
  const which = `${host}'s connection ${isConnecting ? `to ${peer}:${port}` : `from ${peer}`}`;
  const more = rest.length === 0 ? "" : ` ${rest.length} more ${rest.length === 1 ? "is" : "are"} half open.`;
  return [
    `${which} is half open: ${peer} lost it at ${Math.round(sinceUs / 1000)} ms, and ${host} was not told.${more}`,
  ];
}

/** Returns notes that name the ports which never replied, for a run in which no operation has succeeded. */
export function unansweredNotes({ network }: Control): string[] {
  const all = network.unansweredPorts().sort((x, y) => Number(x.state === "asked") - Number(y.state === "asked"));
  // Report each address once, because every participant may make the same mistake with its own localhost.
  const distinct = all.filter((each, i) => all.findIndex((other) => addressOf(other) === addressOf(each)) === i);
  return distinct.slice(0, SHOWN_MAX).map((each) => `${UNANSWERED}${sentenceOf(each)}.`);
}

function addressOf({ from, host, port }: Unanswered): string {
  return `${from === host ? "localhost" : host}:${port}`;
}

function sentenceOf(unanswered: Unanswered): string {
  const { from, host, state, openPorts } = unanswered;
  const address = addressOf(unanswered);
  if (state === "asked") return `${address} accepts connections of ${from}, but has never replied`;
  const what = state === "refused" ? `cannot connect to ${address}` : `sends datagrams to ${address}`;
  const instead = openPorts.length === 0 ? "" : ` (${host} listens on ${openPorts.slice(0, 3).join(", ")})`;
  return `${from} ${what}, where nothing listens${instead}`;
}
