/** Reads a HAR file, as browsers and proxies export it, into one flow. */
import { z } from "zod";
import { demandDocument } from "../../runtime/files/json-document.ts";
import { decoded, referencesOf, type Step } from "../flows/flow.ts";
import type { Placeholders } from "../project/placeholders.ts";
import { browserSteps, TRANSPORT_PATH } from "./browser.ts";
import { isLogin, isSignUp } from "./fields.ts";
import { type Exchange, hasForeignToken } from "./links.ts";
import { mainOrigin, splitUrl } from "./origins.ts";
import { type ImportedFlows, secretNotices, withoutRepeats } from "./recorded.ts";
import type { HeaderList } from "./recorder/log.ts";
import { repeatable, signUpAmong } from "./repeatable.ts";
import { FOREIGN_TOKEN, FORM, Omissions } from "./requests.ts";
import { Secrets } from "./secrets.ts";

const text = z.string().nullish();
/** Accepts any JSON value and converts it to text, because some exporters parse the values of a request body. */
const anyText = z.preprocess((value) => (typeof (value ?? "") === "string" ? value : JSON.stringify(value)), text);
const pairs = z.array(z.object({ name: z.string(), value: anyText.optional(), fileName: text })).nullish();
const entry = z.object({
  startedDateTime: text,
  request: z.object({
    method: z.string().regex(/^[A-Za-z]+$/),
    url: z.string(),
    headers: pairs,
    postData: z.object({ mimeType: text, text, params: pairs }).nullish(),
  }),
  response: z
    .object({
      status: z.number(),
      headers: pairs,
      content: z.object({ mimeType: text, text, encoding: text }).nullish(),
    })
    .nullish(),
});
const document = z.object({ log: z.object({ entries: z.array(entry) }) });

const STATIC_PATH =
  /\.(?:[cm]?[jt]sx?|vue|svelte|s?css|map|png|jpe?g|gif|svg|ico|webp|avif|woff2?|ttf|otf|eot|mp[34]|webm|wasm|webmanifest)$|^\/(?:@|_next\/|node_modules\/|__vite|__webpack)/i;
const STATIC_TYPE = /^(?:image|font|audio|video)\/|css|javascript|event-stream/i;

/**
 * Converts a parsed HAR file to at most one flow. `source` names the file in messages. Throws UsageError if the file is
 * malformed.
 */
export function harFlows(value: unknown, name: string, source: string, placeholders?: Placeholders): ImportedFlows {
  demandDocument(document, value, source, "Export the HAR file again.");
  const timeOf = ({ startedDateTime }: z.infer<typeof entry>): number => Date.parse(startedDateTime ?? "") || 0;
  const entries = document.parse(value).log.entries.filter(({ request }) => /^https?:/i.test(request.url));
  const all = entries.sort((x, y) => timeOf(x) - timeOf(y)).map(exchangeOf);
  const dynamic = all.filter(({ method, target, type }) => {
    const isAsset = method === "GET" && (STATIC_PATH.test(target.split("?")[0]!) || STATIC_TYPE.test(type));
    return !isAsset && method !== "OPTIONS" && !TRANSPORT_PATH.test(target);
  });
  const page = all.find(({ type }) => type.startsWith("text/html"))?.origin;
  const origin = mainOrigin(
    dynamic.map((each) => ({ ...each, isWrite: each.method !== "GET" })),
    page,
  );
  const own = dynamic.filter((each) => each.origin === origin);
  const omissions = new Omissions();
  const lost = new Set<string>();
  const usable = browserSteps(own, origin ?? "", omissions, true).filter((step) => {
    if (!hasForeignToken(step) && !referencesOf(step).some((other) => lost.has(other))) return true;
    omissions.add(FOREIGN_TOKEN, step.request);
    lost.add(step.name);
    return false;
  });
  // Drop the steps' client names (`as`), because a HAR file comes from one browser with one cookie jar.
  const steps = withoutRepeats(usable.map(({ as: _, ...step }) => step));
  const hasCredentials = own.some(({ headers }) => headers.some(([key]) => /^(?:authorization|cookie)$/.test(key)));
  const complete = hasCredentials ? steps : withTokens(steps, own);
  const secrets = new Secrets(placeholders);
  const flows = steps.length === 0 ? [] : [{ name, source, steps: repeatable(complete, signUpAmong(steps), secrets) }];
  const dropped = all.length - own.length;
  const notice = `left out ${dropped} of ${all.length} requests: static files, preflights and other origins than ${origin}`;
  return {
    flows,
    omitted: omissions.writes,
    notices: [
      ...(dropped > 0 && own.length > 0 ? [notice] : []),
      ...omissions.lines,
      ...secretNotices(flows, [secrets]),
    ],
  };
}

function exchangeOf({ request, response }: z.infer<typeof entry>): Exchange & { origin: string; type: string } {
  const { postData } = request;
  const content = response?.content;
  const listOf = (list: z.infer<typeof pairs>): HeaderList =>
    // Split multi-line values, because Firefox joins several Set-Cookie headers with line breaks.
    (list ?? []).flatMap(({ name, value }) =>
      (value ?? "").split("\n").map((line) => [name.toLowerCase(), line] as const),
    );
  const fields = postData?.params ?? [];
  // Detect whether the form fields are still URL-encoded. Chrome exports them as they were sent, while Firefox decodes
  // them.
  const all = fields.map(({ name, value }) => name + (value ?? "")).join("");
  const isEncoded =
    postData?.mimeType?.startsWith(FORM) && all.includes("%") && !/[^\w.~*!'()+%-]|%(?![\da-f]{2})/i.test(all);
  const plain = (text: string): string => (isEncoded ? decoded(text.replaceAll("+", " ")) : text);
  const form = fields.some(({ fileName }) => fileName)
    ? null
    : fields.map(({ name, value }) => [plain(name), plain(value ?? "")] as const);
  return {
    ...splitUrl(request.url),
    method: request.method.toUpperCase(),
    headers: [["content-type", postData?.mimeType ?? ""], ...listOf(request.headers)],
    body: postData?.text || form,
    status: response?.status ?? 0,
    type: content?.mimeType ?? "",
    response: {
      headers: listOf(response?.headers),
      text: Buffer.from(content?.text ?? "", content?.encoding === "base64" ? "base64" : "utf8").toString(),
    },
  };
}

/**
 * Adds the token of the last login as a bearer token to later requests, because Chrome omits the Authorization header
 * from HAR files by default.
 */
function withTokens(steps: readonly Step[], exchanges: readonly Exchange[]): Step[] {
  let authorization: string | undefined;
  return steps.map((step) => {
    if (isLogin(step) || isSignUp(step)) {
      const { text } = exchanges[Number(step.name!.slice(1))]!.response; // a step's name is "s" plus its exchange's index
      const key = /"((?:access_?|auth_?)?token|jwt)"\s*:\s*"/i.exec(text)?.[1];
      if (key !== undefined) authorization = `Bearer {{${step.name}.body.${key}}}`;
      return step;
    }
    const hasToken = referencesOf({ request: "GET /", headers: { ...step.headers, referer: "" } }).length > 0;
    return authorization === undefined || hasToken ? step : { ...step, headers: { ...step.headers, authorization } };
  });
}
