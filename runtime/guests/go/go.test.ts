/** What `go` refuses without a toolchain. The rest is in go.long.test.ts. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, afterEach, expect, test, vi } from "vitest";
import { UsageError } from "../../command/errors.ts";
import { go } from "./go.ts";

const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-go-"));
afterAll(() => fs.rmSync(folder, { recursive: true, force: true }));
afterEach(() => vi.unstubAllEnvs());

const EMPTY_MODULE = "\0asm\x01\0\0\0";
const WASI_IMPORT = "\x01\x04\x01\x60\0\0\x02\x1c\x01\x16wasi_snapshot_preview1\x01f\0\0";

test.each([
  ["a native program", "\x7fELF", /native programs cannot be simulated\. Give the folder/],
  ["an empty file", "", /is not a WebAssembly module/],
  ["a truncated module", `${EMPTY_MODULE}\x01\x04`, /is not a valid WebAssembly module/],
  ["a module of another language", EMPTY_MODULE, /was not built by Go/],
  ["a WASI module", EMPTY_MODULE + WASI_IMPORT, /was built for WASI.*GOOS=js GOARCH=wasm/],
])("%s is refused with the next step", (name, text, message) => {
  const file = path.join(folder, name);
  fs.writeFileSync(file, text, "latin1");
  expect(() => go(file)).toThrow(UsageError);
  expect(() => go(file)).toThrow(message);
});

test("a missing toolchain is reported with how to install one", () => {
  vi.stubEnv("SEEDBED_GO_BIN", "none");
  expect(() => go(folder)).toThrow(/needs Go 1\.19 or later, and none was found\.\nInstall it/);
  vi.stubEnv("SEEDBED_GO_BIN", folder);
  expect(() => go(folder)).toThrow(/SEEDBED_GO_BIN: .* has no go of version/);
});

test("a path that does not exist is reported from the calling file", () => {
  expect(() => go("./nothing")).toThrow(`${path.join(import.meta.dirname, "nothing")} does not exist.`);
});

test.each([
  [{ args: [] }, /go\(\) has no option "args"/],
  [{ env: { PORT: 80 } }, /options\.env must be an object of strings/],
  [{ tags: ["a b"] }, /options\.tags must be a list of build tags/],
  [{ mustRun: true, isScript: true }, /both mustRun and isScript/],
])("the options %j are refused", (options, message) => {
  expect(() => go(folder, options as never)).toThrow(message);
});
