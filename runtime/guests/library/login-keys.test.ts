import { pbkdf2Sync } from "node:crypto";
import { expect, test } from "vitest";
import { guest } from "../guest.ts";
import { projects } from "../project.fixture.ts";
import { simulate } from "../run.fixture.ts";
import { LOGIN_SALT, loginKeys } from "./login-keys.ts";

const project = projects();

test("a run remembers the keys that guests derive with the salt of a login, and no others", async () => {
  const entry = project({
    "main.mjs": `import { pbkdf2Sync } from "node:crypto";
      const salt = Buffer.from("${LOGIN_SALT}");
      pbkdf2Sync("a", salt, 2, 32, "sha256");
      pbkdf2Sync("b", Buffer.from("another salt"), 2, 32, "sha256");
      const key = await crypto.subtle.importKey("raw", Buffer.from("c"), "PBKDF2", false, ["deriveBits"]);
      await crypto.subtle.deriveBits({ name: "PBKDF2", salt, iterations: 2, hash: "SHA-256" }, key, 256);
      setInterval(() => {}, 1000);`,
  });
  let keys = [];
  await simulate({ n1: guest(entry) }, async (control) => {
    await control.run(1_000_000);
    keys = loginKeys();
  });
  expect(keys).toEqual(["a", "c"].map((password) => pbkdf2Sync(password, LOGIN_SALT, 2, 32, "sha256")));
  expect(loginKeys()).toEqual([]);
});
