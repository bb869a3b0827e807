/** The optional packages of mutation testing. */
import { importPackage, requirePackages } from "../../runtime/packages/packages.ts";

const NAMES = ["@stryker-mutator/instrumenter", "tinyglobby"] as const;

/** Throws one PackageError for all that are missing, so that one command installs them. */
export function loadLibrary<Module>(name: (typeof NAMES)[number]): Promise<Module> {
  return importPackage<Module>(requirePackages("mutate", NAMES)[NAMES.indexOf(name)]!);
}
