import { Worker } from "node:worker_threads";
import type { Timer } from "../../core/base/seams.ts";
import { SystemTimers } from "../../system/io/system-timers.ts";

interface Job<Task, Answer> {
  readonly task: Task;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: Error) => void;
}

export interface WorkerPoolOptions {
  /** A module that sends one reply per message. */
  readonly module: URL;
  readonly threads: number;
  /** Real-time limit for a task, measured from when its thread has started. */
  readonly taskMsMax: number;
}

/** A pool of threads that each run one task at a time. A crashed or hung thread fails its task and is replaced. */
export class WorkerPool<Task, Answer> {
  readonly #options: WorkerPoolOptions;
  readonly #queue: Job<Task, Answer>[] = [];
  readonly #idle: Worker[] = [];
  readonly #workers = new Set<Worker>();
  #isClosed = false;

  constructor(options: WorkerPoolOptions) {
    this.#options = options;
  }

  /** Resolves with the result of `task`. With `goesFirst`, the task is queued ahead of the others. */
  run(task: Task, goesFirst = false): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const job = { task, resolve, reject };
      if (goesFirst) this.#queue.unshift(job);
      else this.#queue.push(job);
      this.#next();
    });
  }

  /** Terminates all threads immediately; running tasks never settle. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#queue.length = 0;
    await Promise.all([...this.#workers].map((worker) => worker.terminate()));
  }

  #next(): void {
    const isFull = this.#workers.size >= this.#options.threads;
    if (this.#queue.length === 0 || (this.#idle.length === 0 && isFull)) return;
    const job = this.#queue.shift() as Job<Task, Answer>;
    const idle = this.#idle.pop();
    const worker = idle ?? this.#open();
    const start = this.#do(worker, job);
    // The timeout excludes the start of the thread, which is slow on a busy machine.
    if (idle === undefined) worker.once("online", start);
    else start();
  }

  #open(): Worker {
    const worker = new Worker(this.#options.module);
    this.#workers.add(worker);
    return worker;
  }

  /** Sends the job to a thread. Returns a function that starts its timeout. */
  #do(worker: Worker, job: Job<Task, Answer>): () => void {
    const { taskMsMax } = this.#options;
    let hung: Timer | undefined;
    const fail = (error: Error): void => {
      end();
      if (this.#isClosed) return;
      this.#workers.delete(worker);
      void worker.terminate();
      job.reject(error);
      this.#next();
    };
    const onExit = (): void => fail(new Error("the thread has ended"));
    const onMessage = (answer: Answer): void => {
      end();
      if (this.#isClosed) return;
      this.#idle.push(worker);
      job.resolve(answer);
      this.#next();
    };
    const end = (): void => {
      hung?.cancel();
      worker.off("message", onMessage).off("error", fail).off("exit", onExit);
    };
    worker.on("message", onMessage).on("error", fail).on("exit", onExit);
    worker.postMessage(job.task);
    return () => {
      hung = new SystemTimers().after(taskMsMax, () =>
        fail(new Error(`takes longer than ${taskMsMax / 1000} s`)),
      );
    };
  }
}
