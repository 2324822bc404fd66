import { EXACTLY_ONCE, EXACTLY_ONCE_FLAWED } from "./exactly-once.ts";
import type { Lesson } from "./lesson.ts";
import { PING_PONG, PING_PONG_FLAWED } from "./ping-pong.ts";
import { PRIMARY_BACKUP, PRIMARY_BACKUP_FLAWED } from "./primary-backup.ts";

/** The lessons in teaching order. */
export const LESSONS: readonly Lesson[] = [
  PING_PONG,
  PING_PONG_FLAWED,
  EXACTLY_ONCE,
  EXACTLY_ONCE_FLAWED,
  PRIMARY_BACKUP,
  PRIMARY_BACKUP_FLAWED,
];
