/** Loads the optional packages that mutation testing needs. */
import { importPackage, requirePackages } from "../../runtime/packages/packages.ts";

const NAMES = ["@stryker-mutator/instrumenter", "tinyglobby"] as const;

/** Imports a package. Throws one PackageError that lists all missing packages, so that one command installs them. */
export function loadLibrary<Module>(name: (typeof NAMES)[number]): Promise<Module> {
  return importPackage<Module>(requirePackages("mutate", NAMES)[NAMES.indexOf(name)]!);
}
