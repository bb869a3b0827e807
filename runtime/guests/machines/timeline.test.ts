/** The timeline under random calls of programs that are no guests, and its check against the disk. */
import { expect, test } from "vitest";
import { systemCallsOf } from "../../../sim/disk/system-calls.ts";
import { DiskError } from "../../../sim/host.ts";
import { onMachines } from "./machines.fixture.ts";

const PATHS = ["/", "/a", "/b", "/d", "/d/a", "/d/e", "/d/e/a", "/a/x"];
const CREATE = { create: true, exclusive: false };

function randomCalls(host) {
  const { random } = host;
  const open = [];
  const draw = () => {
    const [path, to] = [random.pick(PATHS), random.pick(PATHS)];
    const [offset, length, create] = [random.below(9), random.below(9), random.chance(700_000)];
    const exclusive = create && random.chance(300_000);
    const file = open.at(-1 - random.below(3));
    const bytes = new Uint8Array(length).fill(random.below(256));
    const inode = random.uint32();
    const onPaths = [
      (files) => open.push(files.open(path, { create, exclusive })),
      ...["rename", "link"].map((verb) => (files) => files[verb](path, to)),
      ...["unlink", "mkdir", "rmdir", "list", "openDirectory"].map((verb) => (files) => files[verb](path)),
      (files) => ({ ...files.status(path) }),
      (files) => files.touch(path, { modifiedMs: offset, ...(exclusive && { linkTarget: to }) }),
      (files) => files.stamp(path, create ? "read" : "unlink", offset),
      (files) => files.firstLink(path),
      (files) => {
        const created = files.open(path, { create: true, exclusive: true });
        files.touch(created, { inode });
        files.reuseInode(path);
        files.close(created);
      },
    ];
    const onFiles = [
      (files) => files.write(file, offset, bytes),
      (files) => files.read(file, offset, 20),
      (files) => files.truncate(file, length),
      (files) => ({ ...files.status(file) }),
      (files) => files.close(open.splice(open.indexOf(file), 1)[0]),
    ];
    return random.pick(file !== undefined && random.chance(500_000) ? onFiles : onPaths);
  };
  const save = () => {
    const saved = [...open];
    return () => open.splice(0, Infinity, ...saved);
  };
  const burst = () => {
    for (let left = random.below(12); left > 0; left--)
      try {
        systemCallsOf(host.disk).block({ name: "size", path: "/", work: draw(), save });
        host.mark("succeeded");
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
      }
    host.timers.after(random.below(3000), burst);
  };
  burst();
}

test.each(["1", "2"])("random calls return on the disk what a view has answered (seed %s)", async (seed) => {
  const script = async (control) => {
    await control.run(150_000);
    control.restart("n1");
    await control.run(200_000);
    control.powerLoss("n2");
    control.boot("n2");
    await control.run(300_000);
    expect(control.world.properties.marks.get("succeeded")).toBeGreaterThan(50);
  };
  await onMachines({ n1: randomCalls, n2: randomCalls, n3: randomCalls }, script, { seed });
});

test("a call that returns something else on the disk ends the run", async () => {
  const n1 = (host) => {
    const { block, fileSystem } = systemCallsOf(host.disk);
    block({ name: "open", path: "/a", work: (files) => files.open("/a", CREATE) });
    fileSystem.mkdir("/a");
  };
  await expect(onMachines({ n1, n2: () => {} }, (control) => control.run(100_000))).rejects.toThrow(
    "The open of /a by n1 returned something else on the disk.",
  );
});
