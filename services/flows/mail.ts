/**
 * Records the mails and outside calls of a run, and extracts the links, tokens and codes to which steps refer
 * (docs/services/mail-webhooks.md).
 */
import type { PlainJson } from "../../checkers/history.ts";
import type { Row } from "../../checkers/states/state.ts";
import type { ServerOptions } from "../../servers/kind.ts";
import type { Mail } from "../../servers/smtp/message.ts";
import { SMTP_COMPARE } from "../../servers/smtp/server.ts";
import type { Store } from "../../servers/store.ts";
import type { OutsideCall } from "../outside/call.ts";
import { decoded } from "./flow.ts";
import { unescaped } from "./html.ts";

export type MailValues = Mail & {
  readonly links: string[];
  readonly query: { readonly [name: string]: string };
  readonly link?: string;
  readonly token?: string;
  readonly code?: string;
};

const LINK = /(?:\b[a-z]+:\/\/|(?<=href=["']))[^\s"'<>]*[^\s"'<>.,;:!)\]]/g;
const TOKEN_PARAMETER = /token|code|key|otp/i;
/** Patterns for a one-time code in a mail, most reliable first: after its label, on a line of its own, and anywhere. */
const CODES = [
  /(?<=(?:[CcKk][oó]d(?:e|igo)?|CODE|OTP|PIN)\b[^\d.!]{1,40})\b(?=[A-Z-]*\d)[A-Z\d][A-Z\d-]{3,11}\b/,
  /(?<=^\s{0,80})\d{4,8}(?=\s*$)/m,
  /\b\d{6}\b/,
  /(?<=(?:[Cc]ode|OTP|PIN)\b[^\d]{1,30})\b[A-Z\d][A-Z\d-]{3,11}\b/,
  /\b\d{4,8}\b/,
];
/**
 * Matches numbers that are not one-time codes: those with another label, amounts, and parts of dates and phone numbers.
 */
const NO_CODE =
  /(?:\b(?:order|invoice|ticket|booking|customer|reference|copyright|(?:postal|zip|promo|discount|coupon) code)(?: (?:no\.|number|id))?(?: is)?|[#©$€£])[\s:#]{0,8}[A-Z-]*\d[\w-]*|\b\d+(?:[./-]\d+){2,}/gi;

export class Outbox {
  /**
   * All mails so far. This list and `calls` only grow, so that a response keeps its mail when episodes restore the
   * data.
   */
  readonly mails: Mail[] = [];
  readonly calls: OutsideCall[] = [];
  readonly #rows: Map<string, readonly Row[]> = new Map();

  onMail(server: string, mail: Mail): void {
    this.mails.push(mail);
    this.#rows.set(server, [...(this.#rows.get(server) ?? []), { to: mail.to, subject: mail.subject }]);
  }

  /**
   * Records a call to an outside service. If its body names a recipient, it is also recorded as a mail or text message.
   */
  onCall(call: OutsideCall): void {
    this.calls.push(call);
    const all = textsIn(call.body, "");
    const isRecipient = (key: string): boolean => /\.(?:to|recipient|destination|phone)|^\.email$/i.test(key);
    const to = all.find(([key, text]) => isRecipient(key) && /@|^\+?\d{7,}$/.test(text))?.[1];
    if (to === undefined) return;
    const content = all.filter(([key, text]) => text !== to && !/(?:from|id|key|type)$/i.test(key));
    const subject = all.find(([key]) => /subject/i.test(key))?.[1] ?? "";
    this.mails.push({ to, subject, text: content.map(([, text]) => text).join("\n") });
  }

  /** Returns a store whose rows are the recipients and subjects of the mails that this SMTP server has received. */
  storeOf(name: string): Store {
    return {
      read: async () => ({ state: [{ name, isMail: true, rows: this.#rows.get(name) ?? [] }] }),
      restore: async ({ state }) => void this.#rows.set(name, state[0]!.rows),
    };
  }
}

/** Whether episodes compare the mail that this server receives. */
export function comparesMail({ argv = [] }: ServerOptions): boolean {
  return argv.includes(SMTP_COMPARE);
}

export function valuesOfMail(mail: Mail): MailValues {
  const markup = /<(style|head)\b.*?<\/\1>|<(?:img|link|script|html|!doctype)\b[^>]*>|url\([^()]*\)/gis;
  const text = `${mail.text}\n${mail.subject}`.replace(markup, " ");
  const links = [...new Set(text.match(LINK)?.map(unescaped))];
  const prose = text
    .replace(LINK, " ")
    .replaceAll("&copy;", "©")
    .replace(/<[^<>]*>|&#?\w+;|[\w.+-]{1,64}@[\w.-]+/g, "\n");
  const [link] = links.toSorted((x, y) => rankOf(y) - rankOf(x));
  const token = tokenIn(link ?? "") ?? prose.match(/[\w+/=-]+(?:\.[\w-]+)*/g)?.find(isToken);
  const candidates = [prose.replace(NO_CODE, " "), prose];
  const code = candidates.flatMap((each) => CODES.flatMap((pattern) => pattern.exec(each)?.[0] ?? []))[0];
  const found = { ...(link && { link }), ...(token && { token }), ...(code && { code }) };
  return { ...mail, links, query: queryOf(link ?? ""), ...found };
}

/** Returns the parameters of a link. Those in the fragment are included, since a front end may read them from there. */
function queryOf(link: string): MailValues["query"] {
  return Object.fromEntries(
    [...link.matchAll(/[?#&]([\w-]+)=([^&#]*)/g)].map(([, name, text]) => [name, decoded(text!)]),
  );
}

/**
 * Scores how likely a link is the one that a mail wants its reader to follow. A link without a token scores 0. Links to
 * the application itself score highest, then those whose token is named as such or looks random.
 */
function rankOf(link: string): number {
  const token = tokenIn(link);
  if (token === undefined || /unsubscribe|opt-?out/i.test(link)) return 0;
  const isOwn = /^(?:\/(?!\/)|\w+:\/\/(?:[\w-]+|[\d.]+|[\w.-]+\.(?:invalid|test|local|localhost))[:/?#])/.test(link);
  const isNamed = Object.keys(queryOf(link)).some((name) => TOKEN_PARAMETER.test(name));
  const isSlug = /^[a-z]+(?:[_-](?:[a-z]+|\d+))+$/i.test(token);
  return 1 + 4 * Number(isOwn) + 2 * Number(isNamed) + 2 * Number(!isSlug);
}

function tokenIn(link: string): string | undefined {
  const named = Object.entries(queryOf(link)).find(([name]) => TOKEN_PARAMETER.test(name));
  return (
    named?.[1] ??
    link
      .replace(/^\w+:\/\/[^/?#]*|\b(?:utm|mc)_\w+=[^&#]*/g, "")
      .split(/[/?#&=]/)
      .map(decoded)
      .findLast(isToken)
  );
}

function isToken(word: string): boolean {
  return (
    word.length >= 12 &&
    /^[\w+/=.:-]+$/.test(word) &&
    /\d|.[A-Z].*[A-Z]/.test(word) &&
    !/w\d+w|:\/|^[\d-]{10}T/.test(word)
  );
}

function textsIn(value: PlainJson, key: string): [key: string, text: string][] {
  if (typeof value !== "object") return [[key, String(value)]];
  return Object.entries(value ?? {}).flatMap(([name, each]) => textsIn(each, `${key}.${name}`));
}
