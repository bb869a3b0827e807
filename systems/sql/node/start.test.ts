import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { frontEndOptions } from "./start.ts";

const optionsOf = (flags: object, variable?: string) => frontEndOptions({ join: [], ...flags } as never, variable);

function fileWith(text: string): string {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-password-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  fs.writeFileSync(path.join(folder, "password"), text);
  return path.join(folder, "password");
}

test("without flags it is on loopback, with a directory and no password", () => {
  expect(optionsOf({})).toMatchObject({
    listen: { host: "127.0.0.1", port: 5432 },
    store: { directory: "sql-data" },
    password: null,
  });
});

test("a password file has one line, and takes precedence over the variable", () => {
  const listen = "0.0.0.0:1";
  expect(optionsOf({ listen }, "variable").password).toBe("variable");
  expect(optionsOf({ listen, passwordFile: fileWith("\ufeff a b \r\n") }, "variable").password).toBe(" a b ");
  for (const text of ["a", "a\r", "a\n\n", "\na\n \n"])
    expect(optionsOf({ passwordFile: fileWith(text) }).password).toBe("a");
  for (const text of ["", "\n", "a\nb"])
    expect(() => optionsOf({ passwordFile: fileWith(text) })).toThrow(/one line|empty/);
  expect(() => optionsOf({}, "")).toThrow("SEEDBED_SQL_PASSWORD is empty");
});

test.each([
  [{ listen: "0.0.0.0:1" }, "Protect it with a password"],
  [{ listen: "127.example:1" }, "Protect it with a password"],
  [{ listen: "0" }, "--listen: expected a port"],
  [{ maxConnections: "0" }, "--max-connections"],
  [{ clusterName: "a" }, "--cluster-name needs --join"],
  [{ maxOffset: "1s" }, "--max-offset needs --join"],
  [{ clusterKeyFile: "a" }, "--cluster-key-file needs --join"],
  [{ join: ["1"], dataDir: "a" }, "omit --data-dir"],
  [{ join: ["1,"] }, "--join: expected a port"],
])("%j is refused", (flags, message) => expect(() => optionsOf(flags)).toThrow(message));
