/**
 * Reports calls on CRDT documents, and failed checks of those calls, for the explanation of a failed run. An
 * explanation skips the stack frames of any file with this name, so it shows the source location of the check instead
 * of these helpers.
 */
import type { Sentence, Sentences } from "../../run/definition/sentences.ts";
import type { Host } from "../../sim/host.ts";
import { isSame, mismatch } from "./plain-copy.ts";

/** Fails the property unless `found` equals `expected`. `what` names the value in the message. */
export type Expect = (property: string, what: string, found: unknown, expected: unknown) => void;
type Records = { "document.call": string; "document.rejected": string };

/** The number of a host's latest calls that are shown with a failed check. */
const CAUSES_MAX = 16;

/** Reports a call and its result. `text` is a sentence without its subject, which is the host. */
export function reportCall(host: Host, text: () => string): void {
  host.observe("document.call", text);
}

/** Reports a violation of `property`, with `flaw` as its description. Does nothing if `flaw` is null. */
export function reject(host: Host, property: string, flaw: string | null): void {
  if (flaw !== null) host.observe("document.rejected", () => flaw);
  host.always(flaw === null, property, () => ({ flaw }));
}

/** Returns a function that asserts on this host that two values are equal. Its failure messages start with `prefix`. */
export function expectOn(host: Host, prefix: string): Expect {
  return (property, what, found, expected) => {
    if (!isSame(found, expected)) reject(host, property, mismatch(prefix + what, found, expected));
  };
}

export function documentSentences(): Sentences<Records> {
  const calls = new Map<string, Sentence[]>();
  return {
    "document.call": (text, host) => {
      const sentence = { text, about: [] };
      calls.set(host, [sentence, ...(calls.get(host) ?? [])].slice(0, CAUSES_MAX));
      return sentence;
    },
    "document.rejected": (flaw, host) => ({
      text: `finds that ${flaw}`,
      about: [],
      isWrong: true,
      causes: calls.get(host) ?? [],
    }),
  };
}
