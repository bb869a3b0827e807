/** What the sources of flows share: the values of a step with their names, and what a name says about its value. */
import type { PlainJson } from "../../checkers/history.ts";
import { type Capture, decoded, methodOf, pathOf, type Step } from "../flows/flow.ts";

export type Field = {
  readonly place: "path" | "query" | "header" | "body";
  /** For a segment of the path, the segment before it. The items of a list go by the name of the list. */
  readonly name: string;
  /** The name of the object that holds it, if there is one. */
  readonly owner: string;
  readonly value: string | number;
};

export const PASSWORD_NAME: RegExp = /pass(?:word|wd|phrase|code)|pwd|(?:^|_)pass$/i;
export const ACCOUNT_NAME: RegExp =
  /e-?mail(?:_?address)?\]?$|(?:user|nick|login)_?name\]?$|^(?:login|handle|user|identifier)$/i;
export const PROTOCOL_HEADER: RegExp = /^(?:accept|accept-language|content-type|sec-fetch-site|x-requested-with)$/;
export const JWT: RegExp = /\beyJ[\w-]+\.[\w-]+\.[\w-]*/;

const LOGIN_PATH =
  /(?:log-?_?in|sign-?_?in|sessions?|tokens?|auth|authenticate|auth\/local)(?:\/(?:e?mail|local))?\/?$/i;
const SIGN_UP_PATH = /(?:regist\w+|sign-?_?up|users?|accounts?|customers?|join)(?:\/(?:e?mail|local|create))?\/?$/i;

/** The step with each of its values replaced. Those of the path and the query are decoded, and encoded again. */
export function mapFields(step: Step, change: (field: Field) => string | number): Step {
  const inTarget = (place: "path" | "query", name: string, text: string): string => {
    const value = decoded(place === "query" ? text.replaceAll("+", " ") : text);
    const changed = text === "" ? value : String(change({ place, name: decoded(name), owner: "", value }));
    return changed === value ? text : changed.replace(/\{\{[^{}]*\}\}|[%/?#&+= ]/g, escaped);
  };
  const inBody = (value: PlainJson, name: string, owner: string): PlainJson => {
    if (Array.isArray(value)) return value.map((item) => inBody(item, name, owner));
    if (typeof value === "string" || typeof value === "number") return change({ place: "body", name, owner, value });
    if (typeof value !== "object" || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, inBody(item, key, name)]));
  };
  const [, path = "", query] = /^([^?]*)(?:\?(.*))?$/s.exec(pathOf(step))!;
  const segments = path.split("/").map((text, i, all) => inTarget("path", all[i - 1] ?? "", text));
  const pairs = query?.replace(/([^&=]*)=([^&]*)/g, (_, name, text) => `${name}=${inTarget("query", name, text)}`);
  const headers = Object.entries(step.headers ?? {}).map(([name, value]) => [
    name,
    String(change({ place: "header", name, owner: "", value })),
  ]);
  // A label must change with the value that it repeats.
  const labelled = ([name, each]: [string, Capture]): [string, Capture] => [
    name,
    each.near ? { ...each, near: String(inBody(each.near, "near", "")) } : each,
  ];
  return {
    ...step,
    request: `${methodOf(step)} ${segments.join("/")}${pairs === undefined ? "" : `?${pairs}`}`,
    ...(step.headers === undefined ? {} : { headers: Object.fromEntries(headers) }),
    ...(step.body === undefined ? {} : { body: inBody(step.body, "", "") }),
    ...(step.captures && { captures: Object.fromEntries(Object.entries(step.captures).map(labelled)) }),
  };
}

export function fieldsOf(step: Step): Field[] {
  const fields: Field[] = [];
  mapFields(step, (field) => {
    fields.push(field);
    return field.value;
  });
  return fields;
}

export function isWrite(step: Step): boolean {
  return !/^(?:GET|HEAD|OPTIONS) /.test(step.request);
}

export function isLogin(step: Step): boolean {
  return hasPassword(step) && LOGIN_PATH.test(barePathOf(step));
}

export function isSignUp(step: Step): boolean {
  return hasPassword(step) && SIGN_UP_PATH.test(barePathOf(step));
}

/** Without the query. */
export function barePathOf(step: Step): string {
  return pathOf(step).split("?")[0]!;
}

/** The last segment of the path that is a plain word, such as "comments"; empty if there is none. */
export function resourceOf(step: Step): string {
  const segments = barePathOf(step).split("/");
  return segments.findLast((segment) => /^[a-z][a-z_-]*$/i.test(segment)) ?? "";
}

function hasPassword(step: Step): boolean {
  return methodOf(step) === "POST" && fieldsOf(step).some(({ name }) => PASSWORD_NAME.test(name));
}

/** References stay as they are. */
function escaped(text: string): string {
  return text.length === 1 ? encodeURIComponent(text) : text;
}
