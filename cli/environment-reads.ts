/** Finds the environment variables that a user's own code reads, for a replay that differs without a known reason. */
import { loadScenario } from "../campaign/catalog.ts";
import { isCalledByUser } from "../run/place.ts";
import { runAs } from "../runtime/guards/guards.ts";
import { guestUse } from "../runtime/guest-bridge/guest-use.ts";
import { forgetUserFiles } from "../runtime/user-code/reload.ts";
import { type OpenedRepro, recordedOptions } from "./open-repro.ts";

/**
 * Returns the names of the environment variables that the user's code reads. It reloads the scenario and repeats the
 * run, so that the instrumentation cannot affect the actual replay.
 */
export async function variablesReadBy(opened: OpenedRepro): Promise<string[]> {
  const names = new Set<string>();
  const real = process.env;
  // The variable whose property descriptor was just read. `{ ...process.env }` reads each descriptor before the value,
  // and such copies do not count as uses.
  let described: string | symbol | undefined;
  const get = (target: NodeJS.ProcessEnv, name: string | symbol): unknown => {
    if (typeof name === "string" && name !== described && runAs(null, () => isCalledByUser(get))) names.add(name);
    described = undefined;
    return Reflect.get(target, name);
  };
  process.env = new Proxy(real, {
    get,
    set: (target, name, value) => Reflect.set(target, name, value),
    getOwnPropertyDescriptor: (target, name) => {
      described = name;
      return Reflect.getOwnPropertyDescriptor(target, name);
    },
  });
  guestUse.onVariable = (name) => names.add(name);
  try {
    forgetUserFiles();
    await opened.execute(await loadScenario(opened.entry.ref), opened.repro.input, recordedOptions(opened));
  } finally {
    process.env = real;
    guestUse.onVariable = null;
  }
  return [...names].sort();
}
