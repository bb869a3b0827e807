/** The emulator as a process. Each line of its standard input begins a fault, and an empty line heals that fault. */
import { createInterface } from "node:readline";
import { seedbedFaults } from "../../servers/redis/emulator/server.ts";

let heal: (() => void) | undefined;
createInterface(process.stdin).on("line", (line) => {
  if (line === "") heal?.();
  else heal = seedbedFaults!.begin(JSON.parse(line), () => console.log("The fault begins."));
});
