/** Checks what the text of an explanation claims against the trace, without the code that wrote the text. */
import type { StoryLine } from "../reruns/explain.ts";
import type { Recording } from "../reruns/recording.ts";
import type { TraceRecord } from "../../sim/trace.ts";

export type Claim = { readonly sort: string; readonly text: string; readonly isTrue: boolean };

const usOf = (ms: string): number => Math.round(Number(ms) * 1000);
const isSend = ({ action }: TraceRecord): boolean => action === "net.send" || action === "net.write";
const wordsOf = (text: string): string[] => text.replace(/[^\s,]*…/g, "").match(/\w+/g) ?? [];

export function claimsOf(story: readonly StoryLine[], { outcome: { trace }, reports }: Recording): Claim[] {
  const claims: Claim[] = [];
  const hosts = new Set(trace.map(({ host }) => host));
  const strikes = trace.filter(({ action }) => action === "nemesis.strike");
  let lastUs = 0;
  for (const { text, step } of story) {
    const claim = (sort: string, isTrue: boolean): number => claims.push({ sort, text, isTrue });
    if (text.startsWith("Fails without any injected fault")) claim("fault", strikes.length === 0);
    for (const [, kind, host, at] of text.matchAll(/the ([a-z-]+)(?: \(\S+\))? on (\w+)[\w, ]* at ([\d.]+) ms for/g))
      claim(
        "fault",
        strikes.some(
          ({ timeUs, data }) => timeUs === usOf(at!) && data!["kind"] === kind && JSON.stringify(data).includes(host!),
        ),
      );
    if (step === null) continue;
    const own = trace.filter(({ event, timeUs }) => event === step.event && timeUs === step.timeUs);
    const reported = reports.filter(({ event, timeUs }) => event === step.event && timeUs === step.timeUs);
    claim("time", own.length + reported.length > 0 && step.timeUs >= lastUs);
    lastUs = step.timeUs;
    const host = /^\w+/.exec(text)![0];
    if (!hosts.has(host)) {
      const until = /until ([\d.]+) ms/.exec(text)?.[1];
      const fault = own.find(
        ({ action, data }) => action.startsWith("nemesis.") && text.includes(String(data!["kind"])),
      );
      const heal = trace.find(
        ({ action, data }) => action === "nemesis.heal" && data!["fault"] === fault?.data?.["fault"],
      );
      claim("fault", fault !== undefined && (until === undefined || heal?.timeUs === usOf(until)));
      continue;
    }
    claim(
      "host",
      [...own, ...reported].some((each) => each.host === host),
    );
    const has = (action: string): boolean => own.some((each) => each.host === host && each.action === action);
    for (const [words, action] of [
      ["is killed", "host.kill"],
      ["is paused", "host.pause"],
      ["connects to", "net.open"],
      ["cannot connect", "net.refused"],
    ] as const)
      if (text.startsWith(`${host} ${words}`)) claim("machine", has(action));
    const [, what, from] = /^\w+ gets (\S+)(?: again)? from (\w+)(?::|$)/.exec(text) ?? [];
    if (what !== undefined)
      claim(
        "delivery",
        own.some(({ data }) => (data?.["from"] ?? data?.["peer"]) === from && (data!["type"] ?? "data") === what),
      );
    const [, request, reply] =
      /^\w+(?: \([^)]*\))? to \w+: (.*?)(?: \((?:never|arrives).*?\))?(?: -> (.*?))?(?: \(.*\))?$/.exec(text) ?? [];
    const [, message, receivers] =
      /^\w+(?: \([^)]*\))? sends (.*) to (\w+(?: \(.*\))?(?:, \w+(?: \(.*\))?)*)$/.exec(text) ?? [];
    if ((request ?? message) === undefined || / and \S.* to /.test(text)) continue;
    // A broadcast lists the ids of its copies in the order of their receivers.
    const names = receivers?.replace(/ \(.*?\)/g, "").split(", ") ?? [];
    const copyFor = ({ data }: TraceRecord): string =>
      (request ?? message)!.replace(/[\w.…-]+(?:\|[\w.…-]+)+/g, (ids) =>
        ids.split("|").length === names.length ? (ids.split("|")[names.indexOf(String(data!["to"]))] ?? ids) : ids,
      );
    const sends = trace.filter(
      (each) =>
        isSend(each) &&
        each.host === host &&
        each.timeUs === step.timeUs &&
        says([each], copyFor(each).replace(/ to \w+ and .*/, "")),
    );
    claim("message", sends.length > 0);
    if (reply !== undefined && reply !== "no reply")
      claim(
        "reply",
        trace.some(
          (each) => isSend(each) && each.event > step.event && each.data!["to"] === host && says([each], reply),
        ),
      );
    for (const [, ofReply, at] of text.matchAll(/\((the reply is )?sent at ([\d.]+) ms/g))
      claim(
        "sending",
        trace.some(
          (each) =>
            isSend(each) &&
            each.timeUs === usOf(at!) &&
            (ofReply === undefined ? sends.includes(each) : each.data!["to"] === host && says([each], reply ?? "")),
        ),
      );
    for (const [, to, at] of (receivers ?? text.replace(/:.*?(?= \((?:never|arrives)|$)/, "")).matchAll(
      /(\w+) \((?:the copy to \w+ )?(?:never arrives|arrives at ([\d.]+) ms)/g,
    )) {
      const times = sends.filter(({ data }) => data!["to"] === to).map((send) => arrivalsOf(trace, send)[0]?.timeUs);
      claim("delivery", times.includes(at === undefined ? undefined : usOf(at)));
    }
  }
  return claims;
}

function says(records: readonly TraceRecord[], text: string): boolean {
  const known = JSON.stringify(records.map(({ data }) => data));
  return records.length > 0 && wordsOf(text).every((word) => known.includes(word));
}

function arrivalsOf(trace: readonly TraceRecord[], { action, host, event, data: sent }: TraceRecord): TraceRecord[] {
  const later = trace.filter((each) => each.event > event && each.host === sent!["to"]);
  if (action === "net.send")
    return later.filter(
      ({ action, data }) => action === "net.deliver" && data!["from"] === host && data!["ordinal"] === sent!["ordinal"],
    );
  const isRead = ({ action, data }: TraceRecord): boolean =>
    action === "net.data" &&
    data!["peer"] === host &&
    data!["peerPort"] === sent!["port"] &&
    data!["port"] === sent!["peerPort"] &&
    Number(data!["position"]) >= Number(sent!["position"]);
  return later.filter(isRead).slice(0, 1);
}
