/** Where the sources of real Go programs are. */
import * as fs from "node:fs";
import * as path from "node:path";

/** Debian's packages golang-*-dev install their sources here. */
const GOPATH = process.env["SEEDBED_GOPATH"] || "/usr/share/gocode";

/** The environment in which Go builds from those sources. */
export const GOPATH_ENV: { readonly [name: string]: string } = { GO111MODULE: "off", GOPATH };

/** The folder of a package, or null if it is not installed. */
export function sourceInGopath(importPath: string): string | null {
  const folder = path.join(GOPATH, "src", importPath);
  return fs.existsSync(folder) ? folder : null;
}
