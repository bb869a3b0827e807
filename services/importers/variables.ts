/**
 * Expands the `{{variables}}` of Postman collections and .http files, and invents values for those that the user would
 * fill in.
 */
import { UsageError } from "../../runtime/command/errors.ts";
import { isSecretName } from "../project/harmless.ts";
import { JWT, PASSWORD_NAME } from "./fields.ts";
import type { Secrets } from "./secrets.ts";

/**
 * A placeholder step name in references to a token. It is later replaced by the name of a login step, if there is one.
 */
export const SOME_LOGIN = "some-login";
/**
 * A placeholder step name in references to an id. It is later replaced by the name of the step that created the
 * resource.
 */
export const SOME_CREATION = "some-creation";

const TOKEN_NAME = /^(?!.*(?:api|csrf|xsrf|url))(?:.*(?:token|jwt|bearer).*|auth|authorization)$/i;
/**
 * Matches values that only ask the reader to paste a real value, such as "<token>" or "your-key-here", and the empty
 * string.
 */
const TO_FILL_IN = /^(?:|<.*>|(?:your|paste|replace|insert|put)[ _-].*|.*[ _-]here|\.\.\.|x{3,}|todo|change_?me)$/i;
/** Invented values for undefined variables. The first pattern that matches the variable's name applies. */
const INVENTED: readonly (readonly [RegExp, string])[] = [
  [PASSWORD_NAME, "password"],
  [/mail/i, "someone@example.com"],
  [/^port$|_port$/i, "3000"],
  [/^(?:protocol|scheme)$/i, "http"],
  [/^(?:api_?)?version$/i, "v1"],
  [/^lang|locale/i, "en"],
  [/user_?(?:name)?$|login/i, "someone"],
  [/url$|website|image|avatar/i, "https://example.com/"],
  [/phone/i, "+12025550123"],
  [/bool/i, "true"],
  [/datetime|isoTime|date(?:past|recent)?$|Date(?:future|soon)$/i, "2030-01-01T00:00:00.000Z"],
  [/timestamp/i, "$n"],
  [/int$|integer|price|amount|count$|quantity|limit|page|size|number|age$/i, "1"],
  [/(?:first|last|full)_?name/i, "Example"],
];
const LEVELS_MAX = 20;
const LENGTH_MAX = 1 << 20;

export class Variables {
  readonly #values: Map<string, string> = new Map();
  /** Maps the name of each named request so far to the name of its step. */
  readonly #requests: Map<string, string> = new Map();
  readonly #secrets: Secrets;
  #generated: number = 0;

  constructor(secrets: Secrets) {
    this.#secrets = secrets;
  }

  /** Defines a variable. Its template is expanded anew at each use. */
  set(name: string, template: string): void {
    this.#values.set(name, template);
  }

  nameRequest(name: string, step: string): void {
    this.#requests.set(name, step);
  }

  /**
   * Returns the template with its variables expanded recursively. Throws UsageError, with `place` at the start of the
   * message, if the expansion does not end.
   */
  expanded(template: string, place: string, isUrl: boolean = false): string {
    let length = 0;
    const expand = (text: string, outer: readonly string[], isAtOrigin: boolean): string =>
      text.replace(/\{\{\s*%?([^{}]+?)\s*\}\}/g, (whole, name: string, at: number) => {
        if (/^s\d+\.(?:body|headers|cookies)\b/.test(name) || name.startsWith("some-")) return whole;
        if (outer.length > LEVELS_MAX || length > LENGTH_MAX)
          throw new UsageError(
            `${place}: the variables in {{${outer[0] ?? name}}} expand without end. Define one by a value.`,
          );
        const isOrigin = isAtOrigin && /^(?:\w+:\/\/|\{\{[^{}]+\}\}:\/\/)?$/.test(text.slice(0, at));
        // A variable that refers to itself, as in `@token = {{token}}`, means a variable of the environment. It is
        // treated as undefined.
        const value = this.#valueOf(name, isOrigin, outer.includes(name));
        length += value.length + 1;
        return expand(value, [...outer, name], isOrigin);
      });
    return expand(template, [], isUrl);
  }

  #valueOf(word: string, isOrigin: boolean, isShadowed: boolean): string {
    const name = word.replace(/^\$(?:dotenv|processEnv|shared)\s+%?|^\$env\./, "");
    if (name.startsWith("$")) return this.#secrets.kept(this.#dynamic(name.split(/[\s(]/)[0]!));
    const [, request = "", part, path = ""] = /^([^.]+)\.response\.(body|headers)(.*)$/.exec(name) ?? [];
    if (part !== undefined) {
      const keys = path.replace(/^\.(?:\$|\*)/, "").replace(/\[['"]?([^\]'"]*)['"]?\]/g, ".$1");
      const isKnown = this.#requests.has(request) && /^(?:\.[^.*?]+)*$/.test(keys);
      return isKnown ? `{{${this.#requests.get(request)}.${part}${keys}}}` : invented(keys.split(".").at(-1)!, false);
    }
    const value = isShadowed ? "" : (this.#values.get(name) ?? "");
    const scheme = /^(?:Bearer|Token|JWT) /i.exec(value)?.[0] ?? "";
    const isStale = TO_FILL_IN.test(value.slice(scheme.length)) || JWT.test(value);
    if (isStale)
      return (
        scheme + this.#secrets.kept(invented(JWT.test(value) && !TOKEN_NAME.test(name) ? "token" : name, isOrigin))
      );
    // Mask a secret variable now, because it may be used in a field whose name does not suggest a secret.
    return isOrigin || !(isSecretName(name) || PASSWORD_NAME.test(name)) || value.includes("{{")
      ? value
      : scheme + this.#secrets.of(name, value.slice(scheme.length));
  }

  /**
   * Returns a value for a dynamic variable such as `{{$guid}}`, `{{$randomEmail}}` or `{{$random.integer(1, 9)}}`.
   * UUIDs, emails and words differ at each use.
   */
  #dynamic(name: string): string {
    const serial = ++this.#generated;
    if (/[gu]uid/i.test(name)) return `00000000-0000-4000-8000-${String(serial).padStart(12, "0")}`;
    if (/mail/i.test(name)) return `someone${serial}$id@example.com`;
    if (/^\$random\.?int/i.test(name)) return "$n";
    const value = INVENTED.find(([pattern]) => pattern.test(name))?.[1];
    return value === undefined || value === "someone" ? `word${serial}$id` : value;
  }
}

function invented(name: string, isOrigin: boolean): string {
  if (isOrigin && !/^(?:protocol|scheme)$/i.test(name)) return "localhost";
  if (TOKEN_NAME.test(name)) return `{{${SOME_LOGIN}.body.${name.replace(/\W/g, "_")}}}`;
  if (/(?:^|[a-z_-])(?:Id|ID)$|(?:^|[_-])id$|slug$/.test(name))
    return `{{${SOME_CREATION}.body.${name.replace(/\W/g, "_")}}}`;
  const value = INVENTED.find(([pattern]) => pattern.test(name))?.[1] ?? "example";
  // Include the variable's name in the value, so that ADMIN_EMAIL and USER_EMAIL become different accounts.
  const owner = name.toLowerCase().replace(/e-?mail|user_?(?:name)?|login|[^a-z\d]/g, "");
  return value.replace(/^someone/, `$&${owner}`);
}
