import { createHash, createHmac, pbkdf2Sync } from "node:crypto";
import { expect, test } from "vitest";
import { scramAuthenticator } from "./scram.ts";

const authenticator = scramAuthenticator("I\u00adX\u00a0\u2168");
const hmac = (key: Buffer, text: string): Buffer => createHmac("sha256", key).update(text).digest();

/** The client's side of RFC 5802. `edit` changes its last message before it is signed. */
function logIn(password: string, edit = (text: string) => text): boolean {
  const { challenge, verify } = authenticator("n,,n=,r=abc");
  const [nonce, salt, count] = challenge.split(",").map((part) => part.slice(2));
  const salted = pbkdf2Sync(password, Buffer.from(salt!, "base64"), Number(count), 32, "sha256");
  const [key, signed] = [hmac(salted, "Client Key"), edit(`c=biws,r=${nonce}`)];
  const exchange = `n=,r=abc,${challenge},${signed}`;
  const proof = hmac(createHash("sha256").update(key).digest(), exchange).map((byte, i) => byte ^ key[i]!);
  const final = verify(`${signed},p=${Buffer.from(proof).toString("base64")}`);
  if (final !== null) expect(final).toBe(`v=${hmac(hmac(salted, "Server Key"), exchange).toString("base64")}`);
  return final !== null;
}

test("a password is valid with and without SASLprep", () => {
  expect(["I\u00adX\u00a0\u2168", "IX IX", "IXIX", ""].map((text) => logIn(text))).toEqual([true, true, false, false]);
});

test("another nonce, channel binding and an authorization identity are refused", () => {
  expect(() => logIn("IX IX", (text) => `${text}x`)).toThrow("malformed");
  expect(() => logIn("IX IX", (text) => text.replace("biws", "eSws"))).toThrow("malformed");
  for (const first of ["", "p=tls-server-end-point,,n=,r=a", "n,a=admin,n=,r=a", "n,,m=x,n=,r=a", "n,,n=,r="])
    expect(() => authenticator(first)).toThrow("malformed");
});
