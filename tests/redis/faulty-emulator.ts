/** The emulator as a process, which begins and heals each fault on its standard input. */
import { seedbedFaults } from "../../servers/redis/emulator/server.ts";

process.stdin.on("data", (text) => seedbedFaults!.begin(JSON.parse(String(text)), () => {})?.());
