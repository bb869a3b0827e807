/** `seedbed run`: runs one seed and prints its progress and result. */
import { runSeed, type SeedArguments } from "../run-seed.ts";

export function runCommand(args: SeedArguments): Promise<number> {
  return runSeed(args);
}
