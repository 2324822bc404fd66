/** Messages are plain data. */
export interface AnyMessage {
  readonly kind: string;
}

export type Send<Message> = (to: string, message: Message) => void;

/** The action of each running timer, by its name. A timer may fire at any time, any number of times. */
export type Timers = Readonly<Record<string, () => void>>;

/**
 * A protocol participant. Its public fields are its whole state. A handler must replace their values rather than change
 * them, because the simulator makes shallow copies of a process.
 */
export interface Process<Message = AnyMessage> {
  receive(message: Message, send: Send<Message>, from: string): void;
  timers?(send: Send<Message>): Timers;
}

/** The processes of a protocol, by name. */
export type Processes = Readonly<Record<string, Process>>;

/** A small teaching protocol. Each has a page in `examples/`. */
export interface Lesson<All extends Processes = Processes> {
  readonly name: string;
  readonly about: string;
  /** A run completes when the client has received this many responses. */
  readonly requests: number;
  start(): All;
  answered(processes: All): number;
  /** Checks the invariant with `demandRule`. */
  check(processes: All): void;
}
