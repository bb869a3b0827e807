import { execFileSync } from "node:child_process";
import { createHash, createPrivateKey, verify } from "node:crypto";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { guest } from "../guest.ts";
import { projects, runScript } from "../project.fixture.ts";
import { runWith } from "../../../tests/guests/settings.fixture.ts";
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
    for (const attempt of [
      () => generateKeyPairSync("dsa", { modulusLength: 2048 }),
      () => generateKeyPairSync("ec", { namedCurve: "secp224r1" }),
      () => createECDH("secp224r1").generateKeys(),
    ]) try { attempt(); } catch (error) { console.log(error.name); }`;
  expect((await runScript(project({ "main.js": main }))).lines).toEqual(Array(3).fill("GuestError"));
});

test("a whole run can use compression streams and key pairs", async () => {
  const main = `setInterval(() => {}, 60000);
    for (const attempt of [
      () => new CompressionStream("gzip"),
      () => new (require("stream/web").CompressionStream)("gzip"),
      () => require("crypto").generateKeyPairSync("ed25519"),
      () => crypto.subtle.generateKey("Ed25519", true, ["sign"]),
    ]) (async () => attempt())().then(() => console.log("works"), (error) => console.log(error.name));`;
  const { prints } = await runWith(project({ "main.js": main }));
  expect(prints.map(({ text }) => text)).toEqual(Array(4).fill("works"));
});

test("a seed has the RSA-PSS signatures that it had in 0.8.0", async () => {
  const main = `const { generateKeyPairSync, sign, verify } = require("node:crypto");
    for (const modulusLength of [1024, 1025, 1031]) {
      const { privateKey } = generateKeyPairSync("rsa", { modulusLength, publicExponent: 3 });
      for (const hash of ["sha1", "sha384"]) for (const saltLength of [-2, -1, 5]) {
        const key = { key: privateKey, padding: 6, saltLength };
        const signature = sign(hash, Buffer.from("data"), key);
        console.log(verify(hash, Buffer.from("data"), key, signature), signature.toString("hex"));
      }
    }`;
  const { lines } = await runScript(project({ "main.js": main }));
  expect(lines.filter((line) => line.startsWith("true"))).toHaveLength(18);
  expect(createHash("sha256").update(lines.join()).digest("hex").slice(0, 16)).toBe("77b62a2c28aa475a");
});

test("the seed determines an encrypted key, and real Node decrypts it", async () => {
  const main = `const { generateKeyPairSync } = require("node:crypto");
    for (const [kind, type, format] of [["ed25519", "pkcs8", "pem"], ["rsa", "pkcs8", "der"], ["rsa", "pkcs1", "pem"], ["ec", "sec1", "pem"]])
      for (const [cipher, passphrase] of [["aes-256-cbc", "é"], ["des-ede3-cbc", Buffer.from("é")], ["AES-128-CFB", "é"]]) {
        const privateKeyEncoding = { type, format, cipher, passphrase };
        const { privateKey } = generateKeyPairSync(kind, { modulusLength: 512, namedCurve: "P-256", privateKeyEncoding });
        console.log(JSON.stringify({ type, format, encoding: "base64", key: Buffer.from(privateKey).toString("base64") }));
      }`;
  const entry = project({ "main.js": main });
  const { lines } = await runScript(entry);
  expect(lines).toHaveLength(12);
  for (const options of lines.map((line) => JSON.parse(line))) {
    expect(createPrivateKey({ ...options, passphrase: Buffer.from("é") }).type).toBe("private");
    expect(() => createPrivateKey({ ...options, passphrase: Buffer.from("wrong") })).toThrow();
  }
  expect((await runScript(entry)).lines).toEqual(lines);
});

test("constructors, callbacks and errors are those of Node", async () => {
  const main = `import crypto from "node:crypto";
    const ec = crypto.generateKeyPairSync("ec", { namedCurve: "P-256" });
    const other = crypto.generateKeyPairSync("ec", { namedCurve: "P-384" });
    const small = crypto.generateKeyPairSync("rsa", { modulusLength: 512 });
    const data = Buffer.from("a");
    for (const signer of [new crypto.Sign("sha256"), crypto.Sign("sha256"), crypto.createSign("sha256")])
      console.log(signer instanceof crypto.Sign, crypto.verify("sha256", data, ec.publicKey, signer.update(data).sign(ec.privateKey)));
    console.log(crypto.ECDH.convertKey(new crypto.ECDH("prime256v1").generateKeys(), "prime256v1").length);
    for (const [name, ...args] of [
      ["pseudoRandomBytes", 4], ["prng", 4], ["rng", -1],
      ["diffieHellman", ec], ["diffieHellman", { ...ec, publicKey: other.publicKey }], ["diffieHellman", {}],
      ["sign", "sha512", data, small.privateKey], ["sign", "none", data, ec.privateKey], ["sign", "sha256", data, "no key"],
      ["generateKeyPair", "rsa", { modulusLength: 8 }], ["generateKeyPair", "ec", { namedCurve: "none" }],
      ["generateKeyPair", "ed25519", { privateKeyEncoding: {} }], ["pbkdf2", "a", "b", 1, 1, "none"],
    ]) console.log(name, await new Promise((resolve) => {
      const result = crypto[name](...args, (error, value) => resolve(error ? "passes " + error.name : value.length));
      if (result !== undefined) resolve("returns");
    }).catch((error) => "throws " + error.code));`;
  const entry = project({ "main.mjs": main });
  const real = execFileSync(process.execPath, [entry], { encoding: "utf8", env: {} });
  expect(real).toContain("sign passes Error");
  expect((await runScript(entry)).lines).toEqual(real.trimEnd().split("\n"));
});

test("a call that cannot be seeded and used to work goes on, with a warning", async () => {
  const main = `setInterval(() => {}, 60000);
    new (require("crypto").DiffieHellman)(512);
    require("crypto").createCipheriv("des3-wrap", Buffer.alloc(24), null);`;
  const { verdict, happened } = (await runWith(project({ "main.js": main }))).result;
  expect(verdict).toBe("held");
  expect(happened.limits).toEqual([
    "exact replay (crypto.DiffieHellman(512) draws from a generator without a seed)",
    'exact replay (crypto.createCipheriv("des3-wrap") draws from a generator without a seed)',
  ]);
});
