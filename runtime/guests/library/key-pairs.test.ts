import { execFileSync } from "node:child_process";
import { verify } from "node:crypto";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { validVerdict } from "../../../run/checks.ts";
import { execute } from "../../../run/execute.ts";
import { scenario } from "../../../run/scenario.ts";
import { guest } from "../guest.ts";
import { projects, runScript } from "../project.fixture.ts";
import { simulate } from "../run.fixture.ts";

const PROGRAM = fileURLToPath(new URL("../fixtures/signs.mjs", import.meta.url));
const project = projects();

async function printedWith(seed: string) {
  const program = guest(PROGRAM, { isScript: true });
  const { lines } = await simulate({ n1: program }, (control) => control.run(5_000), { seed });
  return JSON.parse(lines.join(""));
}

test("the seed determines keys and signatures, and real Node verifies them", async () => {
  const printed = await printedWith("1");
  const { signed, secrets, observed } = printed;
  expect(signed).toHaveLength(19);
  for (const { name, publicKey: key, hash, options, signatures } of signed) {
    for (const signature of signatures)
      expect(verify(hash, Buffer.from("data"), { key, ...options }, Buffer.from(signature, "hex")), name).toBe(true);
    // As in Node, a signature with a random part is new each time.
    expect(new Set(signatures).size, name).toBe(/^(?:ed|rsa$|RSASSA)/i.test(name) ? 1 : 2);
  }
  for (const [ofOne, ofOther] of secrets) expect(ofOne).toBe(ofOther);
  const real = JSON.parse(execFileSync(process.execPath, ["--no-warnings", PROGRAM], { encoding: "utf8" }));
  expect(observed).toEqual(real.observed);
  expect(await printedWith("1")).toEqual(printed);
  const keysOf = (all) => [...all.signed.map(({ publicKey }) => publicKey), ...all.secrets.flat(), all.secretKey];
  const others = keysOf(await printedWith("2"));
  expect(keysOf(printed).filter((key) => others.includes(key))).toEqual([]);
});

test("keys that cannot be seeded are refused", async () => {
  const main = `const { generateKeyPairSync, createECDH } = require("node:crypto");
    const privateKeyEncoding = { type: "pkcs8", format: "pem", cipher: "aes-256-cbc", passphrase: "p" };
    for (const attempt of [
      () => generateKeyPairSync("dsa", { modulusLength: 2048 }),
      () => generateKeyPairSync("ec", { namedCurve: "secp224r1" }),
      () => generateKeyPairSync("ed25519", { privateKeyEncoding }),
      () => createECDH("secp224r1").generateKeys(),
    ]) try { attempt(); } catch (error) { console.log(error.name); }`;
  expect((await runScript(project({ "main.js": main }))).lines).toEqual(Array(4).fill("GuestError"));
});

test("an older repro is still refused compression streams and key pairs", async () => {
  const main = `setInterval(() => {}, 60000);
    for (const attempt of [
      () => new CompressionStream("gzip"),
      () => new (require("stream/web").CompressionStream)("gzip"),
      () => require("crypto").generateKeyPairSync("ed25519"),
      () => crypto.subtle.generateKey("Ed25519", true, ["sign"]),
    ]) (async () => attempt())().then(() => console.log("works"), (error) => console.log(error.name));`;
  const program = guest(project({ "main.js": main }));
  const probing = scenario({
    name: "probing",
    title: "a program that falls back",
    nodeNames: ["n1"],
    node: () => program,
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [{ process: 0, afterUs: 0, f: "read", value: null }],
    faults: { kinds: [] },
    checks: [{ name: "any", check: () => validVerdict("any", 1) }],
  });
  const printed = async (hasFixes08: boolean) =>
    (await execute(probing, { seed: "1", settings: { hasFixes08 } })).prints.map(({ text }) => text).sort();
  expect(await printed(true)).toEqual(Array(4).fill("works"));
  expect(await printed(false)).toEqual(["GuardError", "GuardError", "GuestError", "GuestError"]);
});
