import fc from "fast-check";
import { afterEach, expect, test } from "vitest";
import { printable } from "./printable.ts";
import { loadedSecrets, revealed, secretMask } from "./secrets.ts";

const NAME = "SEEDBED_SECRET_KEY";
const REFERENCE = `{{${NAME}}}`;
const KEY = 'k3y"&é 7f9q/2mZx';
const masked = (secret: string, text: string): string => {
  loadedSecrets.set(NAME, secret);
  return secretMask("all")(text).replaceAll(REFERENCE, "#");
};
afterEach(() => void loadedSecrets.delete(NAME));

test.each([
  [`a${KEY}b`, "a#b"],
  [JSON.stringify([JSON.stringify([KEY])]), '["[\\"#\\"]"]'],
  [`?key=${encodeURIComponent(KEY)}&${new URLSearchParams({ k: KEY })}`, "?key=#&k=#"],
  [`00${Buffer.from(KEY).toString("hex").slice(0, 10)}… (80 bytes)`, "00#… (80 bytes)"],
  [`a ${KEY.slice(0, 5)}…${KEY.slice(-6)} b`, "a #…# b"],
  [`cut ${KEY.slice(0, 9)}`, "cut #"],
  ["k3y and 2mZx", "k3y and 2mZx"],
])("%s is masked as %s", (text, expected) => expect(masked(KEY, text)).toBe(expected));

test("a secret is found at any position in base64", () => {
  for (const user of ["a", "an", "ann"])
    expect(masked(KEY, Buffer.from(`${user}:${KEY}`).toString("base64"))).toMatch(/^.{3,6}#.{0,3}$/);
});

test("a short secret is masked only as a word, and not in Seedbed's own text or in a reference", () => {
  expect(masked("1234", "pin=1234 at 51234\\n1234")).toBe("pin=# at 51234\\n#");
  expect(printable('{ "events": 1234 }')).toBe('{ "events": 1234 }');
  expect(masked("SECRET_KEY", `${REFERENCE} SECRET_KEY`)).toBe("# #");
  expect(printable("a SECRET_KEY")).toBe(`a ${REFERENCE}`);
});

test("no masked text has the secret, and exact masking can be undone", () => {
  const word = (minLength: number) => fc.string({ unit: fc.constantFrom(..."ab1 ."), minLength, maxLength: 9 });
  fc.assert(
    fc.property(word(5), fc.array(word(0)), (stem, pieces) => {
      const secret = `${stem}X`;
      const text = pieces.join(secret);
      expect(masked(secret, text)).not.toContain(secret);
      expect(revealed(secretMask("exact")(text))).toBe(text);
    }),
  );
});
