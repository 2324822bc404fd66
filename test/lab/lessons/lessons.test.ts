import t from "tap";
import { stateTable } from "../../../src/lab/debugger/state-table.ts";
import { Timeline } from "../../../src/lab/debugger/timeline.ts";
import { searchToEnd } from "../../../src/lab/explore/breadth-first.ts";
import type { Lesson } from "../../../src/lab/lessons/lesson.ts";
import { lessonModel } from "../../../src/lab/lessons/lesson-model.ts";
import { runLesson } from "../../../src/lab/lessons/lesson-run.ts";
import { storyOf } from "../../../src/lab/lessons/lesson-story.ts";
import { LESSONS } from "../../../src/lab/lessons/lessons.ts";
import { PING_PONG, PING_PONG_FLAWED } from "../../../src/lab/lessons/ping-pong.ts";
import { PRIMARY_BACKUP } from "../../../src/lab/lessons/primary-backup.ts";
import { searchModel } from "../../../src/lab/model/search.ts";
import { storyExecution } from "../../../src/lab/model/story.ts";

function verdictOf(lesson: Lesson): string {
  const { end, depth } = searchToEnd(searchModel(lessonModel(lesson), { statesMax: 100_000, depthMax: 100 }));
  return end.kind === "broken" ? `${end.counterExample.broken.rule}, ${depth} steps` : end.kind;
}

t.test("the explorer exhausts each protocol, and finds each flaw", async (t) => {
  t.strictSame(LESSONS.map(verdictOf), [
    "exhausted",
    "an answered ping has arrived, 4 steps",
    "exhausted",
    "a request runs at most once, 6 steps",
    "exhausted",
    "a read sees the last write, 8 steps",
  ]);
});

t.test("a repeated message of a counter-example comes from its first sending", async (t) => {
  const model = lessonModel(PING_PONG_FLAWED);
  const { end } = searchToEnd(searchModel(model, { statesMax: 100, depthMax: 100 }));
  const { steps } = model.describe(end.kind === "broken" ? end.counterExample.steps : []);
  t.strictSame(
    steps.map(({ message }) => message?.sentIn),
    [undefined, 0, 1, 1],
  );
});

t.test("a view service that does not wait for the transfer loses a write", async (t) => {
  const start = () => {
    const processes = PRIMARY_BACKUP.start();
    processes.views.mayChange = function () {
      return this.view.number < 4;
    };
    return processes;
  };
  t.match(verdictOf({ ...PRIMARY_BACKUP, start }), /^a read sees the last write/);
});

t.test("seeds complete each correct protocol, and break each flawed one", async (t) => {
  for (const lesson of LESSONS) {
    const runs = Array.from({ length: 200 }, (_, seed) => runLesson(lesson, seed));
    t.equal(
      runs.some(({ broken }) => broken !== undefined),
      lesson.name.endsWith("-flawed"),
      lesson.name,
    );
    t.strictSame(runLesson(lesson, 7).events, runs[7]?.events);
  }
});

t.test("a run without progress ends as a failure", async (t) => {
  const start = () => ({ ...PING_PONG.start(), server: { seen: 0, receive: () => undefined } });
  t.equal(
    runLesson({ ...PING_PONG, start }, 1).broken?.message,
    "every request is answered: 0 of 3 after 5000 steps",
  );
});

t.test(
  "in the debugger each arrow begins where its message was sent, and variables are the state",
  async (t) => {
    const story = storyOf(PRIMARY_BACKUP, runLesson(PRIMARY_BACKUP, 1).events);
    const timeline = new Timeline(storyExecution(story, "", undefined));
    t.ok(timeline.marked("loss").length > 0);
    const stray = timeline.execution.moments.filter(({ arrow, title }, index) => {
      const sent = title.replace(/^. \S+/, `→ ${timeline.who(index)}`);
      return arrow !== undefined && !timeline.moment(arrow.from).effects.includes(sent);
    });
    t.strictSame(stray, []);
    t.strictSame(stateTable(timeline, timeline.last)[0]?.cells[0], { text: "[new new]", before: "[new]" });
  },
);
