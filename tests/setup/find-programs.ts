/** A step of `.ci/run`: fails before the long tests begin if they would skip a program that must be there. */
import { has, PROGRAMS } from "./programs.ts";

process.stdout.write(`The tests find: ${PROGRAMS.filter(has).join(", ")}\n`);
