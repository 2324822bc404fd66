import t from "tap";
import { Intake } from "../../../src/core/admission/intake.ts";
import { CAPACITY_BYTES, READING_MS, SERVING_MS, type Upload } from "../../../src/core/admission/uploads.ts";
import { threeNodes } from "../../framework/simulation/fake-nodes.ts";

/** Two of these fill the share of a sender. */
const BYTES = CAPACITY_BYTES / 4;

function setUp() {
  const { world } = threeNodes();
  const { uploads } = new Intake(world);
  const events: string[] = [];
  const byName = new Map<string, Upload>();
  /** The first letter of a name is its sender. */
  const add = (names: string, waitMs = 60_000): void => {
    for (const name of names.split(" ")) {
      const [begin, refuse] = [() => events.push(name), () => events.push(`refused ${name}`)];
      const upload = { sender: name.charAt(0), bytes: BYTES, waitMs, begin, refuse };
      byName.set(name, upload);
      uploads.add(upload);
    }
  };
  const pass = (ms: number) => world.run(ms);
  return {
    uploads,
    add,
    pass,
    named: (name: string) => byName.get(name) as Upload,
    news: () => events.splice(0),
  };
}

t.test("a sender gets at most half of the capacity, and the least served sender goes next", async (t) => {
  const { uploads, add, named, news } = setUp();
  add("a1 a2 a3 b1 b2 c1 c2 d1");
  t.same(news(), ["a1", "a2", "b1", "b2"]);
  for (const name of ["b1", "b2", "a1", "a2"]) uploads.end(named(name));
  t.same(news(), ["c1", "d1", "c2", "a3"]);
});

t.test("a stalled body releases its capacity, and reacquires it when complete", async (t) => {
  const { uploads, add, pass, named, news } = setUp();
  add("a1 a2 a3 a4 a5");
  await pass(READING_MS);
  t.same(news(), ["a1", "a2", "a3", "a4"]);
  for (const name of ["a1", "a2"]) uploads.onRead(named(name), BYTES);
  await pass(SERVING_MS - 1);
  t.same(news(), []);
  await pass(1);
  t.same(news(), ["a5"], "a request that waits for something else frees its capacity, too");
});

t.test("an upload that was refused, or whose caller has gone, never begins", async (t) => {
  const { uploads, add, pass, named, news } = setUp();
  add("a1 a2 a3 a4", 100);
  uploads.end(named("a3"));
  await pass(2 * READING_MS);
  t.same(news(), ["a1", "a2", "refused a4"]);
});
