/** One execution of a flow: the responses so far and their cookies, with which it turns steps into requests. */
import type { PlainJson } from "../../checkers/history.ts";
import { filled } from "../default-client/http-request.ts";
import { decoded, methodOf, pathOf, REFERENCE, type Step } from "./flow.ts";
import type { Answered, HttpRequest, HttpResponse } from "./http.ts";

type Texts = { readonly [name: string]: string };
type Parts = { readonly body: PlainJson; readonly headers: Texts; readonly cookies: Texts };

/** A reference has no value. */
export type Unresolved = { readonly missing: string };

export class Session {
  /** Stands for `$n`, and its word for `$id`. */
  readonly number: number;
  readonly #responses: ReadonlyMap<string, Parts>;
  readonly #jars: ReadonlyMap<string, Texts>;

  constructor(
    number: number,
    responses: ReadonlyMap<string, Parts> = new Map(),
    jars: ReadonlyMap<string, Texts> = new Map(),
  ) {
    this.number = number;
    this.#responses = responses;
    this.#jars = jars;
  }

  /** `bodyNumber` replaces the session's number in the body and the headers. */
  requestOf(step: Step, bodyNumber: number = this.number): HttpRequest | Unresolved {
    let missing: string | undefined;
    const referred = (whole: string, name: string, part: string, path: string): PlainJson => {
      let value = this.#responses.get(name)?.[part as keyof Parts] as PlainJson | undefined;
      for (const key of (part === "headers" ? path.toLowerCase() : path).split(".").slice(1))
        value =
          typeof value === "object" && value !== null && Object.hasOwn(value, key) ? (value as Texts)[key] : undefined;
      if (value === undefined) missing ??= whole;
      return value ?? null;
    };
    const inText = (text: string, encode: (value: string, at: number) => string = String): string =>
      text.replace(REFERENCE, (whole, name: string, part: string, path: string, at: number) =>
        encode(textOf(referred(whole, name, part, path)), at),
      );
    const inValue = (value: PlainJson): PlainJson => {
      if (Array.isArray(value)) return value.map(inValue);
      if (typeof value === "object" && value !== null)
        return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, inValue(each)]));
      if (typeof value !== "string") return value;
      const [first] = value.matchAll(REFERENCE);
      return first?.[0] === value ? referred(value, first[1]!, first[2]!, first[3]!) : inText(value);
    };
    // A reference at the start is a link, such as a Location header.
    const path = inText(String(filled(pathOf(step), this.number)), (value, at) =>
      at === 0 ? value.replace(/^https?:\/\/[^/]*/, "") : urlEncoded(value),
    ).replace(/[^!-~]+/g, (text) => urlEncoded(text));
    const headers: { [name: string]: string } = Object.fromEntries(
      Object.entries(step.headers ?? {}).map(([name, value]) => [
        name.toLowerCase(),
        inText(String(filled(value, bodyNumber))),
      ]),
    );
    const cookies = Object.entries(this.#jars.get(step.as ?? "") ?? {}).map(([name, value]) => `${name}=${value}`);
    if (cookies.length > 0) headers["cookie"] = [headers["cookie"] ?? [], cookies].flat().join("; ");
    const request = { method: methodOf(step), path, headers };
    if (step.body === undefined) return missing === undefined ? request : { missing };
    const isText = typeof step.body === "string";
    headers["content-type"] ??= isText ? "text/plain" : "application/json";
    const value = inValue(filled(step.body, bodyNumber));
    const isForm = headers["content-type"].startsWith("application/x-www-form-urlencoded");
    const body = isText ? textOf(value) : isForm ? formOf(value) : JSON.stringify(value);
    return missing === undefined ? { ...request, body } : { missing };
  }

  /** The session after this response. This one stays as it is. */
  after(step: Step, response: HttpResponse): Session {
    if (response.status === null) return this;
    const set = cookiesOf(response);
    const jar = Object.entries({ ...this.#jars.get(step.as ?? ""), ...set }).filter(([, value]) => value !== "");
    const jars = new Map(this.#jars).set(step.as ?? "", Object.fromEntries(jar));
    if (step.name === undefined) return new Session(this.number, this.#responses, jars);
    const cookies = Object.fromEntries(Object.entries(set).map(([name, value]) => [name, decoded(value)]));
    const parts = { body: jsonOrText(response.text), headers: Object.fromEntries(response.headers), cookies };
    return new Session(this.number, new Map(this.#responses).set(step.name, parts), jars);
  }
}

/** A cookie that the response removes has the empty value. */
export function cookiesOf({ headers }: Answered): Texts {
  const lines = headers.filter(([name]) => name === "set-cookie").map(([, line]) => line);
  return Object.fromEntries(
    lines.flatMap((line) => {
      const [, name, value] = /^([^=;]+)=([^;]*)/.exec(line) ?? [];
      const isRemoved = /;\s*(?:max-age=(?:0|-\d+)\b|expires=[^;]*\b1970\b)/i.test(line);
      return name === undefined ? [] : [[name.trim(), isRemoved ? "" : value!]];
    }),
  );
}

export function jsonOrText(text: string): PlainJson {
  try {
    return JSON.parse(text) as PlainJson;
  } catch {
    return text;
  }
}

function textOf(value: PlainJson): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}

function formOf(fields: PlainJson): string {
  const pairs = Object.entries(fields ?? {}).flatMap(([name, value]) =>
    [value as PlainJson].flat().map((each): [string, string] => [name, textOf(each as PlainJson)]),
  );
  return new URLSearchParams(pairs).toString();
}

/** Half of a surrogate pair would make the encoder throw. */
function urlEncoded(text: string): string {
  return encodeURIComponent(Buffer.from(text).toString());
}
