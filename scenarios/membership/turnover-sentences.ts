/** Describes the calls of the turnover scenario, and their results, for the explanation of a failure. */
import { showCompactly } from "../../checkers/differences.ts";
import type { Call, TurnoverRecords } from "../../checkers/membership/turnover-record.ts";
import type { Sentence, Sentences } from "../../run/definition/sentences.ts";

export function turnoverSentences(): Sentences<TurnoverRecords> {
  const names = new Map<string, string>();
  /**
   * For each node name, the sentence of the explanation that describes its start, or its call of `leave` once it has
   * made one.
   */
  const states = new Map<string, Sentence>();
  /**
   * For each pending call of `leave` or `withdraw`, the sentences that the explanation cites as the causes of its
   * result.
   */
  const open = new Map<Call, { readonly host: string; readonly causes: Sentence[] }>();
  const step = (host: string, text: string, ...about: string[]): Sentence => ({
    text,
    about: [...about, names.get(host) ?? host],
  });
  return {
    "turnover.started": ({ instance: { name }, tags }, host) => {
      names.set(host, name);
      return states.set(name, step(host, `starts as ${name} with the tags ${showCompactly(tags)}`)).get(name)!;
    },
    "turnover.called": (call, host) => {
      if (call.name !== "leave" && call.name !== "withdraw") return null;
      const sentence = step(host, `calls ${callText(call)}`);
      open.set(call, { host, causes: [sentence] });
      if (call.name === "leave" && !call.isRefused) states.set(names.get(host)!, sentence);
      return sentence;
    },
    "membership.confirmed": ({ call, peer }, host) => {
      const state = states.get(peer);
      const which = state?.text.startsWith("calls") ? "is leaving too" : "is staying";
      const sentence = step(host, `takes a reply of ${peer}, which ${which}, as the confirmation of its ${call}`, peer);
      for (const it of open.values()) if (it.host === host) it.causes.push(sentence, ...(state ? [state] : []));
      return sentence;
    },
    "turnover.returned": ({ call, result }, host) => {
      const causes = open.get(call)?.causes;
      open.delete(call);
      const outcome = typeof result === "string" ? `throws ${result}` : `returns ${result ?? "normally"}`;
      const text = causes ? `sees that ${callText(call)} ${outcome}` : `calls ${callText(call)}, which ${outcome}`;
      return { ...step(host, text, ...(call.name === "forget" ? [`${call.argument}`] : [])), causes: causes ?? [] };
    },
    "turnover.registered": (backends, host) => step(host, `registers the backends [${backends.join(", ")}]`),
    "turnover.notified": ({ listener, members }) =>
      `passes to listener ${listener}: ${members.map(({ name, status }) => `${name} ${status}`).join(", ")}`,
    "turnover.polled": () => null,
  };
}

function callText({ name, argument }: Call): string {
  return `${name}(${argument === undefined ? "" : showCompactly(argument)})`;
}
