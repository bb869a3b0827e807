/**
 * Implements the jobs with which Node 26 handles a whole file or tree in one trip to its thread pool. Each is built
 * from individual binding calls, so that a crash can happen between them, as between real system calls.
 */
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";

/** Index of the file size in the array that `stat` returns. */
const SIZE = 8;
const DIRECTORY_TYPE = 2;

export function fileJobs(binding: Internal, kUsePromises: unknown, { soon }: Boot): Internal {
  const call = (name: string, ...args: unknown[]) => binding[name](...args, kUsePromises);
  const report = (work: Promise<unknown[]>, done: (...results: unknown[]) => void): void =>
    void work.then(
      (results) => soon(() => done(null, ...results)),
      (error) => soon(() => done(error)),
    );
  const job = <A extends unknown[]>(work: (...args: A) => Promise<unknown[]>) =>
    function (this: Internal, ...args: A) {
      this["run"] = () => report(work(...args), (...results) => this["ondone"](...results));
    };
  return {
    // Return the open descriptor instead of the contents. Node's library then reads the file itself.
    ReadFileJob: job(async (path: string, flags: number) => {
      const fd = await call("open", path, flags, 0o666);
      return [undefined, fd, (await call("fstat", fd, false))[SIZE]];
    }),
    WriteFileJob: job(async (path: string, flags: number, mode: number, bytes: ArrayBufferView) => {
      const fd = await call("open", path, flags, mode);
      try {
        for (let done = 0; done < bytes.byteLength; )
          done += await call("writeBuffer", fd, bytes, done, bytes.byteLength - done, null);
      } finally {
        await call("close", fd);
      }
      return [];
    }),
    CpDirJob: job(async (...args: unknown[]) => [binding["cpSyncCopyDir"](...args)]),
    readdirRecursive: (path: string, encoding: string, hasTypes: boolean, request?: Internal) => {
      const list = (): unknown => listTree(binding, path, encoding, hasTypes);
      if (request === undefined) return list();
      const listed = Promise.resolve().then(list);
      return request === kUsePromises ? listed : report(Promise.all([listed]), request["oncomplete"]);
    },
  };
}

/**
 * Lists a tree recursively. Returns relative paths, or with `hasTypes`: [names, types, entries per folder, folders].
 */
function listTree(binding: Internal, root: string, encoding: string, hasTypes: boolean): unknown {
  const paths: string[] = [];
  const names: string[] = [];
  const types: number[] = [];
  const counts: number[] = [];
  const folders: string[] = [""];
  for (const folder of folders) {
    const [found, kinds]: [string[], number[]] = binding["readdir"](
      folder === "" ? root : `${root}/${folder}`,
      "utf8",
      true,
    );
    const below = found.map((name) => (folder === "" ? name : `${folder}/${name}`));
    paths.push(...below);
    names.push(...found);
    types.push(...kinds);
    counts.push(found.length);
    folders.push(...below.filter((_, i) => kinds[i] === DIRECTORY_TYPE));
  }
  const encoded = (texts: string[]): unknown[] =>
    encoding === "buffer" ? texts.map((text) => Buffer.from(text)) : texts;
  return hasTypes ? [encoded(names), types, counts, folders] : encoded(paths);
}
