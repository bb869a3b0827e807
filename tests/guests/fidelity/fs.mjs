// https://nodejs.org/api/fs.html. A case runs in each form of the API on a fresh tree, and also observes the tree.
import fs from "node:fs";
import { calledBack, cross, each, outcomeOf } from "./kit.mjs";

process.umask(0o022);

const form = (find) => new Proxy({}, { get: (_, name) => async (...args) => find(name)(...args) });
const BLOCKING = form((name) => fs[`${name}Sync`]);
const CALLBACKS = form((name) => async (...args) => (await calledBack((done) => fs[name](...args, done)))[0]);

function treeAt(path) {
  if (fs.lstatSync(path).isSymbolicLink()) return `-> ${fs.readlinkSync(path)}`;
  if (fs.statSync(path).isFile()) return fs.readFileSync(path, "utf8");
  return Object.fromEntries(fs.readdirSync(path).sort().map((name) => [name, treeAt(`${path}/${name}`)]));
}

async function observe(run, forms = [BLOCKING, CALLBACKS, fs.promises]) {
  const outcomes = [];
  for (const api of forms) {
    fs.rmSync("t", { recursive: true, force: true });
    for (const folder of ["t", "t/empty", "t/full"]) fs.mkdirSync(folder);
    for (const file of ["t/file", "t/full/inner"]) fs.writeFileSync(file, file);
    outcomes.push(JSON.stringify([await outcomeOf(() => run(api)), treeAt("t")]).replaceAll(`${process.cwd()}/`, "").replaceAll(process.cwd(), "."));
  }
  return outcomes;
}

const PATHS = {
  "a file": "t/file",
  "an empty folder": "t/empty",
  "a full folder": "t/full",
  "a new name": "t/new",
  "a name in a missing folder": "t/no/name",
  "a name below a file": "t/file/name",
};

const ON_PATHS = {
  access: (api, path) => api.access(path),
  stat: (api, path) => api.stat(path).then((status) => status.isDirectory() || status.size),
  readFile: (api, path) => api.readFile(path, "utf8"),
  writeFile: (api, path) => api.writeFile(path, "new"),
  appendFile: (api, path) => api.appendFile(path, Buffer.from("+")),
  truncate: (api, path) => api.truncate(path, 8),
  unlink: (api, path) => api.unlink(path),
  mkdir: (api, path) => api.mkdir(path),
  "mkdir recursive": (api, path) => api.mkdir(path, { recursive: true }),
  rmdir: (api, path) => api.rmdir(path),
  rm: (api, path) => api.rm(path),
  "rm recursive": (api, path) => api.rm(path, { recursive: true }),
  readdir: (api, path) => api.readdir(path, { withFileTypes: true }).then((all) => all.map((entry) => [entry.name, entry.isFile()])),
  realpath: (api, path) => api.realpath(path),
  readlink: (api, path) => api.readlink(path),
  utimes: (api, path) => api.utimes(path, 1, 2.5).then(() => fs.statSync(path).mtimeMs),
  "rename from": (api, path) => api.rename(path, "t/target"),
  "rename a file to": (api, path) => api.rename("t/file", path),
  "rename a folder to": (api, path) => api.rename("t/full", path),
  "copyFile from": (api, path) => api.copyFile(path, "t/target"),
  "copyFile to": (api, path) => api.copyFile("t/file", path),
};

const NUMERIC_FLAGS = ["DIRECTORY", "DIRECTORY RDWR", "CREAT", "CREAT EXCL", "EXCL RDWR", "TRUNC", "DSYNC RDWR", "NOFOLLOW NONBLOCK"];
const FLAGS = Object.fromEntries([
  ..."r r+ rs+ w wx w+ a ax as a+ as+".split(" ").map((flag) => [`open ${flag}`, flag]),
  ...NUMERIC_FLAGS.map((names) => [`open ${names}`, names.split(" ").reduce((all, name) => all | fs.constants[`O_${name}`], 0)]),
]);

const ON_READ_ONLY = {
  "ftruncate of read-only": (api, fd) => api.ftruncate(fd, 1),
  "futimes of read-only": (api, fd) => api.futimes(fd, 1, 2).then(() => fs.fstatSync(fd).mtimeMs),
  "fsync and fstat after a rename of": async (api, fd, path) => {
    await api.rename(path, "t/moved");
    return [await api.fsync(fd), (await api.fstat(fd)).isDirectory()];
  },
};

const ON_DESCRIPTORS = {
  "a write at a position keeps the offset": async (api, fd) => [await api.write(fd, "X", 3), await api.write(fd, "Y")],
  "a write beyond the end leaves zeros": (api, fd) => api.write(fd, "X", 9),
  "a read beyond the end": (api, fd) => api.read(fd, Buffer.alloc(4), 0, 4, 99),
  writev: (api, fd) => api.writev(fd, [Buffer.from("a"), Buffer.from("b")], 1),
  readv: (api, fd) => api.readv(fd, [Buffer.alloc(4), Buffer.alloc(4)]),
  "ftruncate and fsync": async (api, fd) => [await api.ftruncate(fd, 2), await api.fsync(fd), await api.fdatasync(fd)],
  "an unlinked file stays readable": async (api, fd) => (await api.unlink("t/file"), api.readFile(fd, "utf8")),
  "a descriptor follows a rename": async (api, fd) => (await api.rename("t/file", "t/moved"), api.write(fd, "X")),
  "a descriptor that is not open": (api) => api.fstat(9_999),
  "fchmod without a descriptor": (api) => api.fchmod(9_999, 0o600),
  "fchown without a descriptor": (api) => api.fchown(9_999, 0, 0),
  "nlink after unlink": async (api, fd) => [fs.fstatSync(fd).nlink, await api.unlink("t/file"), fs.fstatSync(fd).nlink],
};

const OTHERS = {
  mkdtemp: (api) => api.mkdtemp("t/x").then((path) => (fs.rmdirSync(path), path.length)),
  "cp recursive": (api) => api.cp("t/full", "t/copy", { recursive: true }),
  "copyFile exclusive": (api) => api.copyFile("t/file", "t/full/inner", fs.constants.COPYFILE_EXCL),
  "rename a folder into itself": (api) => api.rename("t/full", "t/full/below"),
  "readdir recursive": (api) => api.readdir("t", { recursive: true }).then((names) => names.sort()),
  opendir: async (api) => {
    for await (const entry of await api.opendir("t/full")) return entry.name;
  },
  "a name of 255 bytes": (api) => api.writeFile(`t/${"n".repeat(255)}`, ""),
  "a name of 300 bytes": (api) => api.writeFile(`t/${"n".repeat(300)}`, ""),
  "a name of 128 two-byte characters": (api) => api.mkdir(`t/${"é".repeat(128)}`),
  "a path of 5,000 bytes": (api) => api.stat(`t/${"./".repeat(2_500)}file`),
  "existsSync of a long name": () => fs.existsSync("n".repeat(300)),
  "O_TRUNC touches the file": async (api) => (await api.utimes("t/file", 1, 1), fs.closeSync(fs.openSync("t/file", "w")), fs.statSync("t/file").mtimeMs > 1_000),
  statfs: (api) => api.statfs("t").then((all) => [Object.keys(all), all.bsize % 512, all.blocks >= all.bavail, all.bavail > 0]),
  "statfs of a missing name": (api) => api.statfs("t/no"),
  "an empty path": (api) => api.access(""),
  "a slash after a file": (api) => api.access("t/file/"),
  "a new file touches its folder": async (api) => (await api.utimes("t", 1, 1), await api.writeFile("t/new", ""), fs.statSync("t").mtimeMs > 1_000),
  "a rename keeps the inode": async (api) => fs.statSync("t/file").ino === (await api.rename("t/file", "t/new"), fs.statSync("t/new").ino),
  chmod: (api) => api.chmod("t/file", 0o600).then(() => fs.statSync("t/file").mode),
  link: (api) => api.link("t/file", "t/new"),
  symlink: (api) => api.symlink("file", "t/new"),
};

// Each is the target of the link t/link, and the path on which a call is made.
const LINKS = {
  "a link to a file": ["file", "t/link"],
  "a link to a folder": ["full", "t/link"],
  "a dangling link": ["new", "t/link"],
  "a link to itself": ["link", "t/link"],
  "a file behind a link": ["./empty/../full/", "t/link/inner"],
  "a new name behind a link": ["full", "t/link/new"],
};

const ON_LINKS = {
  ...ON_PATHS,
  lstat: (api, path) => api.lstat(path).then((status) => [status.mode, status.size]),
  lutimes: (api, path) => api.lutimes(path, 1, 2.5).then(() => fs.lstatSync(path).mtimeMs),
  "exclusive writeFile": (api, path) => api.writeFile(path, "new", { flag: "wx" }),
  "readFile with O_NOFOLLOW": (api, path) => api.readFile(path, { flag: fs.constants.O_NOFOLLOW }).then(String),
  "link from": (api, path) => api.link(path, "t/target"),
  "symlink at": (api, path) => api.symlink("empty", path),
};
// The versions of Node report different errors for a dangling link here.
delete ON_LINKS["mkdir recursive"];

const modeOf = (path) => fs.statSync(path).mode.toString(8);
const withUmask = (mask, run) => async (api) => {
  const before = process.umask(mask);
  return [process.umask(), await run(api).finally(() => process.umask(before))];
};
const inFolder = (path) => () => {
  const before = process.cwd();
  process.chdir(path);
  return [process.cwd(), fs.readdirSync("."), process.chdir(before)];
};

const METADATA = {
  "the mode of a text file": (api) => api.writeFile("t/new", "", { mode: 0o600 }).then(() => modeOf("t/new")),
  "the mode of a binary file": (api) => api.writeFile("t/new", Buffer.alloc(1), { mode: 0o777 }).then(() => modeOf("t/new")),
  "the mode of an overwritten file": (api) => api.writeFile("t/file", "", { mode: 0o600 }).then(() => modeOf("t/file")),
  "the modes of folders": (api) => api.mkdir("t/a/b", { recursive: true, mode: 0o770 }).then(() => ["t/a", "t/a/b"].map(modeOf)),
  "the mode of mkdtemp": (api) => api.mkdtemp("t/x").then((path) => [modeOf(path), fs.rmdirSync(path)]),
  "the mode of a copy": async (api) => (await api.chmod("t/file", 0o707), await api.copyFile("t/file", "t/new"), modeOf("t/new")),
  umask: withUmask("077", (api) => api.writeFile("t/new", "").then(() => modeOf("t/new"))),
  "access to execute": async (api) => [await outcomeOf(() => api.access("t/file", 1)), await api.chmod("t/file", 0o700), await api.access("t/file", 1)],
  "chown without a change": (api) => api.chown("t/file", -1, -1).then(() => fs.statSync("t/file").uid === process.getuid()),
  "the parent of a link's target": async (api) => (await api.symlink("../full", "t/empty/link"), api.readFile("t/empty/link/../file", "utf8")),
  "an absolute link": async (api) => (await api.symlink(`${process.cwd()}/t/file`, "t/link"), api.readFile("t/link", "utf8")),
  "mkdir recursive behind a link": async (api) => (await api.symlink("full", "t/link"), void (await api.mkdir("t/link/a/b", { recursive: true }))),
  "cp of a link": async (api) => (await api.symlink("inner", "t/full/link"), api.cp("t/full", "t/copy", { recursive: true })),
  "the type of a link": async (api) => (await api.symlink("x", "t/empty/link"), (await api.readdir("t/empty", { withFileTypes: true }))[0].isSymbolicLink()),
  "/dev/null": async (api) => [await api.writeFile("/dev/null", "x"), await api.readFile("/dev/null", "utf8"), modeOf("/dev/null")],
  "chdir to a link": async (api) => (await api.symlink("full", "t/link"), inFolder("t/link")()),
  "chdir to a file": inFolder("t/file"),
  "chdir to a missing folder": inFolder("t/no"),
};

// Each call is made on t/file, which is also open as `fd`.
const TIMED = {
  stat: (api) => api.stat("t/file"),
  open: async (api) => api.close(await api.open("t/file", "r+")),
  readFile: (api) => api.readFile("t/file"),
  readdir: (api) => api.readdir("t"),
  appendFile: (api) => api.appendFile("t/file", "x"),
  writeFile: (api) => api.writeFile("t/file", ""),
  truncate: (api) => api.truncate("t/file", 1),
  utimes: (api) => api.utimes("t/file", 1, 2),
  chmod: (api) => api.chmod("t/file", 0o600),
  chown: (api) => api.chown("t/file", process.getuid(), process.getgid()),
  link: (api) => api.link("t/file", "t/new"),
  symlink: (api) => api.symlink("file", "t/new"),
  mkdir: (api) => api.mkdir("t/new"),
  rmdir: (api) => api.rmdir("t/empty"),
  unlink: (api) => api.unlink("t/file"),
  "rename from": (api) => api.rename("t/file", "t/full/new"),
  "rename to": (api) => api.rename("t/full/inner", "t/file"),
  "rename to itself": (api) => api.rename("t/file", "t/file"),
  "a failed rename": (api) => outcomeOf(() => api.rename("t/no", "t/file")),
  "copyFile from": (api) => api.copyFile("t/file", "t/full/new"),
  // The times of a copy depend on the version of libuv, so "copyFile to" is left out.
  read: (api, fd) => api.read(fd, Buffer.alloc(1), 0, 1, 0),
  write: (api, fd) => api.write(fd, "x"),
  "an empty write": (api, fd) => api.write(fd, ""),
  ftruncate: (api, fd) => api.ftruncate(fd, 6),
  fsync: (api, fd) => api.fsync(fd),
  futimes: (api, fd) => api.futimes(fd, 1, 2),
  fchmod: (api, fd) => api.fchmod(fd, 0o600),
  fchown: (api, fd) => api.fchown(fd, process.getuid(), process.getgid()),
};

/** Returns which times of the file and of its folder the call changes, when it is made for the first and second time. */
const changedTimes = (run) =>
  observe(async (api) => {
    const fd = fs.openSync("t/file", "r+");
    const changes = [];
    for (const _ of [1, 2]) {
      const before = [fs.fstatSync(fd), fs.statSync("t")];
      // Linux's clock for files advances every 10 ms at the latest.
      await new Promise((resolve) => setTimeout(resolve, 15));
      await outcomeOf(() => run(api, fd));
      for (const [i, after] of [fs.fstatSync(fd), fs.statSync("t")].entries())
        changes.push(["atime", "mtime", "ctime", "birthtime"].filter((name) => after[`${name}Ms`] !== before[i][`${name}Ms`]).join());
    }
    fs.closeSync(fd);
    return changes;
  }, [BLOCKING]);

const withDescriptor = (path, flag, use) =>
  observe(async (api) => {
    const fd = await api.open(path, flag);
    return use(api, fd).finally(() => api.close(fd));
  }, [BLOCKING, CALLBACKS]);

export const fsCases = {
  ...cross(ON_PATHS, PATHS, (run, path) => observe((api) => run(api, path))),
  ...cross(FLAGS, { "a file": "t/file", "a folder": "t/empty", "a new name": "t/new" }, (flag, path) =>
    withDescriptor(path, flag, async (api, fd) => [await outcomeOf(() => api.write(fd, "X")), await outcomeOf(() => api.read(fd, Buffer.alloc(9), 0, 9, 0))]),
  ),
  ...cross(ON_READ_ONLY, { "a file": "t/file", "a folder": "t/full" }, (use, path) => withDescriptor(path, "r", (api, fd) => use(api, fd, path))),
  ...each(ON_DESCRIPTORS, (use) => withDescriptor("t/file", "r+", use)),
  ...each(OTHERS, observe),
  ...cross(ON_LINKS, LINKS, (run, [target, path]) => observe((api) => api.symlink(target, "t/link").then(() => run(api, path)))),
  ...each(METADATA, observe),
  ...cross({ "the times after": null }, TIMED, (_, run) => changedTimes(run)),
};
