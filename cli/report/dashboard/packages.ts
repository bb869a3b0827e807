/** Finds the Ink package, and the copy of React that Ink itself imports. React's hooks fail with any other copy. */
import { optionalPackage } from "../../../runtime/packages/package-table.ts";
import {
  describeProblem,
  type InstalledPackage,
  installedAt,
  isSupported,
  PackageError,
  searchPath,
  separateInstallAdvice,
} from "../../../runtime/packages/packages.ts";
import { installCommand } from "../../../runtime/packages/package-manager.ts";

export type DashboardPackages = { readonly ink: InstalledPackage; readonly react: InstalledPackage };

/** Ink 5 renders with React 18, later versions with React 19. */
const INK_FOR_REACT_18 = 5;

/**
 * Returns the first compatible pair of Ink and React on the search path. Throws PackageError with installation advice
 * if there is none.
 */
export function findDashboardPackages(bases: readonly string[] = searchPath("ink")): DashboardPackages {
  for (const base of bases) {
    const ink = installedAt("ink", base);
    const react = ink === null ? null : installedAt("react", ink.folder);
    if (ink !== null && react !== null && isUsable(ink, react)) return { ink, react };
  }
  const [ink, react] = ["ink", "react"].map((name) => bases.flatMap((base) => installedAt(name, base) ?? [])[0]);
  const described = (name: string, copy?: InstalledPackage): string =>
    describeProblem({ name, version: copy?.version });
  const both = [`ink@${optionalPackage("ink").install}`, `react@${optionalPackage("react").install}`];
  if (ink === undefined && react === undefined)
    throw new PackageError(`dashboard needs ${described("ink")}, ${described("react")}. Run: ${installCommand(both)}`);
  if (ink === undefined && isSupported("react", react!.version)) {
    const spec = majorOf(react!) === 18 ? `ink@${INK_FOR_REACT_18}` : both[0]!;
    throw new PackageError(`dashboard needs ${described("ink")}. Run: ${installCommand([spec])}`);
  }
  throw new PackageError(
    `dashboard needs ${described("ink", ink)} with a matching ${described("react", react)}. ` +
      separateInstallAdvice(["ink", "react"]),
  );
}

function isUsable(ink: InstalledPackage, react: InstalledPackage): boolean {
  const isMatching = (majorOf(ink) === INK_FOR_REACT_18) === (majorOf(react) === 18);
  return isMatching && isSupported("ink", ink.version) && isSupported("react", react.version);
}

function majorOf({ version }: InstalledPackage): number {
  return Number.parseInt(version, 10);
}
