import fc from "fast-check";
import { expect, test } from "vitest";
import { parseMessage } from "../../servers/smtp/message.ts";
import { Outbox, valuesOfMail } from "./mail.ts";
import { signed } from "./signature.ts";

const TOKEN = "9f86d081884c7d659a2f";

test("any text survives each transfer encoding in a multipart message", () => {
  const survives = (text: string, isBase64: boolean): void => {
    const bytes = Buffer.from(text);
    const body = isBase64 ? bytes.toString("base64") : bytes.toString("hex").replace(/../g, "=$&=\r\n");
    const part = `Content-Transfer-Encoding: ${isBase64 ? "base64" : "quoted-printable"}\r\n\r\n${body}`;
    const head = `Subject: =?UTF-8?B?${bytes.toString("base64")}?=\r\nContent-Type: multipart/mixed;\r\n boundary="b"`;
    expect(parseMessage(`${head}\r\n\r\n--b\r\n${part}\r\n--b--\r\n`)).toEqual({ subject: text, text });
  };
  fc.assert(fc.property(fc.string({ unit: "grapheme" }), fc.boolean(), survives), { seed: 1 });
});

test("decodes the declared charset", () => {
  const head = "Subject: =?ISO-8859-1?Q?Gr=FC=DFe?=\r\nContent-Type: text/plain; charset=koi8-r";
  expect(parseMessage(`${head}\r\n\r\n\xcb\xcf\xc4`)).toEqual({ subject: "Grüße", text: "код" });
});

test.each([
  [`See https://a.example/help or https://a.example/#/invite/${TOKEN}.`, { token: TOKEN }],
  [`<a href="http://a/v?email=a%40b&amp;t=${TOKEN}">Go</a>`, { token: TOKEN, query: { email: "a@b" } }],
  ['<p style="color:#333333">© 2023. Enter <b>048151</b></p>', { code: "048151" }],
  [
    `<link href="https://f.example/css?key=${TOKEN}"><a href="https://a.example/?utm_id=${TOKEN}">`,
    { query: { utm_id: TOKEN } },
  ],
  [`https://maps.example/?key=A${TOKEN} http://localhost:3000/verify/${TOKEN}`, { token: TOKEN }],
  [`https://a.example/blog/welcome_2026_news https://a.example/v/${TOKEN}`, { token: TOKEN }],
  ["Your code for order 482913 is 7731.", { code: "7731" }],
  ["<p>Bestellung 482913, postal code 10115</p><h1>7731</h1>", { code: "7731" }],
  ["Your code for ACME is 048151", { code: "048151" }],
  ["Your code is K7QX-2M", { code: "K7QX-2M" }],
])("finds the secret of a mail through an API: %s", (html, expected) => {
  const outbox = new Outbox();
  const call = { method: "POST", host: "a", path: "/", query: {}, headers: {}, hasEffect: true };
  outbox.onCall({ ...call, body: { to: [{ email: "a@b" }], html }, response: { status: 200, body: null } });
  expect(valuesOfMail(outbox.mails[0]!)).toMatchObject({ to: "a@b", ...expected });
});

test("signs the second test case of RFC 4231, with a part of it in a header", () => {
  const request = { method: "POST", path: "/", headers: { a: "what do", b: "$time,$signature" }, body: "for nothing?" };
  const { headers } = signed(request, { secret: "KEY", payload: "$(A) ya want $body" }, "Jefe", 7_500);
  expect(headers["b"]).toBe("7,5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
});
