/**
 * Simulates Node's crypto jobs, which normally run on the thread pool. Each job is computed immediately, and reports
 * its result in a later event.
 */
import { pendingJobsOf } from "../../guards/crypto-callbacks.ts";
import { current } from "../../guards/kit.ts";
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";
import { noteDerivedKey } from "../library/login-keys.ts";

type NativeJob = new (...args: unknown[]) => { run(): [error: Error | undefined, result: unknown] };

/**
 * Returns Node's crypto binding with its job classes made deterministic. library/web-crypto.ts keeps jobs that draw
 * random numbers from reaching it.
 */
export function makeCryptoJobs(boot: Boot): Internal {
  const real = boot.internals.internalBinding("crypto");
  const pending = pendingJobsOf(current()!); // current() is set, because this runs in the boot's first event
  boot.waiting.add({ hasRef: () => pending.count > 0 });
  const deferring = (Native: NativeJob): object =>
    function Job(mode: number, ...args: unknown[]): object {
      const native = new Native(real["kCryptoJobSync"], ...args);
      if (mode === real["kCryptoJobSync"]) return native;
      return {
        run(this: { ondone(...outcome: unknown[]): void }): Promise<unknown> | undefined {
          const [cause, result] = native.run();
          if (Native === real["PBKDF2Job"] && !cause) noteDerivedKey(args[1], result as ArrayBuffer);
          if (mode === real["kCryptoJobAsync"]) return void boot.soon(() => this.ondone(cause, result));
          // From Node 26 on, a job of Web Crypto returns a promise.
          return new Promise((resolve, reject) =>
            boot.soon(() => (cause ? reject(operationError(cause)) : resolve(result))),
          );
        },
      };
    };
  return new Proxy(
    {},
    {
      get: (_, name: string) => (/^[A-Z]\w+Job$/.test(name) && real[name] ? deferring(real[name]) : real[name]),
    },
  );
}

function operationError(cause: Error): Error {
  return new DOMException("The operation failed for an operation-specific reason", { name: "OperationError", cause });
}
