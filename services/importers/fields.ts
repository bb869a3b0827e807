/**
 * Helpers for all importers of flows: access to the values of a step with their names, and patterns that classify a
 * value by its name.
 */
import type { PlainJson } from "../../checkers/history.ts";
import { type Capture, decoded, methodOf, pathOf, type Step } from "../flows/flow.ts";

export type Field = {
  readonly place: "path" | "query" | "header" | "body";
  /** The field's name. A path segment is named after the preceding segment, and an array item after its array. */
  readonly name: string;
  /** The name of the object that contains the field, or "" if there is none. */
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

/**
 * Returns the step with `change` applied to each of its values. Values in the path and the query are URL-decoded
 * before, and encoded again after.
 */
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
  // A capture's `near` label repeats a value that an earlier step sent, so it must be changed in the same way.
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

/** Returns the step's path without the query string. */
export function barePathOf(step: Step): string {
  return pathOf(step).split("?")[0]!;
}

/** Returns the last segment of the step's path that is a plain word, such as "comments", or "" if there is none. */
export function resourceOf(step: Step): string {
  const segments = barePathOf(step).split("/");
  return segments.findLast((segment) => /^[a-z][a-z_-]*$/i.test(segment)) ?? "";
}

function hasPassword(step: Step): boolean {
  return methodOf(step) === "POST" && fieldsOf(step).some(({ name }) => PASSWORD_NAME.test(name));
}

/** URL-encodes a single character. A longer text is a `{{reference}}`, and is returned unchanged. */
function escaped(text: string): string {
  return text.length === 1 ? encodeURIComponent(text) : text;
}
