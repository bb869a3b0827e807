/**
 * Extracts the subject and the text parts of an email (RFC 2045 to 2047). It never throws, even for malformed input.
 */

/** A received email. `text` is the concatenation of all its plain-text and HTML parts. */
export type Mail = { readonly to: string; readonly subject: string; readonly text: string };

const DEPTH_MAX = 8;

/** Returns the subject and the text of an email. `raw` has one character per byte. */
export function parseMessage(raw: string, depth = 0): Omit<Mail, "to"> {
  const [head = "", body = ""] = raw.split(/(?:^|\r\n)\r\n(.*)/s);
  const header = (name: string): string =>
    new RegExp(`^${name}: *(.*)`, "im").exec(head.replace(/\r\n(?=[ \t])/g, ""))?.[1] ?? "";
  const subject = header("subject").replace(
    /=\?([\w-]+)\?([bq])\?([^?]*)\?=(?:\s+(?==\?))?/gi,
    (_, charset, how, word) =>
      /b/i.test(how)
        ? decoded(word, "base64", charset)
        : decoded(word.replaceAll("_", " "), "quoted-printable", charset),
  );
  const type = header("content-type");
  const boundary = /^multipart.*boundary="?([^";]+)/i.exec(type)?.[1];
  const charset = /charset="?([\w-]+)/i.exec(type)?.[1];
  if (boundary === undefined || depth === DEPTH_MAX)
    return {
      subject,
      text: /^(?:text\/|$)/i.test(type) ? decoded(body, header("content-transfer-encoding"), charset) : "",
    };
  const parts = `\r\n${body}`.split(`\r\n--${boundary}`).slice(1, -1);
  return { subject, text: parts.map((part) => parseMessage(part.slice(2), depth + 1).text).join("\n") };
}

function decoded(text: string, encoding: string, charset = "utf-8"): string {
  const byteOf = (_: string, hex?: string): string => Buffer.from(hex ?? "", "hex").toString("latin1");
  const bytes = /quoted/i.test(encoding) ? text.replace(/=(?:\r\n|([\da-f]{2}))/gi, byteOf) : text;
  const buffer = Buffer.from(bytes, /base64/i.test(encoding) ? "base64" : "latin1");
  try {
    // Decode ASCII as UTF-8, because mail that declares ASCII often contains UTF-8.
    return /ascii|utf-?8/i.test(charset) ? buffer.toString() : new TextDecoder(charset).decode(buffer);
  } catch {
    return buffer.toString(); // The charset is unknown, so assume UTF-8.
  }
}
