import { parentPort } from "node:worker_threads";
import { lessonNamed, runLessonSeed } from "./lesson.ts";
import { runSeed, type SeedTask } from "./seed.ts";

/** A worker thread that runs one seed per task. */
parentPort?.on("message", (task: SeedTask) => {
  if (task.lesson === undefined) void runSeed(task).then((outcome) => parentPort?.postMessage(outcome));
  else parentPort?.postMessage(runLessonSeed(lessonNamed(task.lesson), task.seed).outcome);
});
