// The runner's command line.
import { parseArgs } from "node:util";
import { chosenFiles, SELECTIONS, shardOf } from "./plan.mjs";

const USAGE = `npm test -- [FLAG...] [WORD...]

Runs the quick test files, or those whose path contains one of the words.

  --long        all but the quick files
  --all         every file
  --merge       all but the nightly files
  --tidy        only the rules for the source and the documents; --skip-tidy runs the others
  --failed      only the files whose last run failed
  --shard N/M   only the Nth of M parts that take about equally long
  --bail        stop at the first failure
  --no-skips    a skipped test fails its file
  --save-times  record how long the files took, which decides their order and which are quick`;

const FLAGS = [...Object.keys(SELECTIONS), "bail", "skips", "save-times", "help"];

/** Exits if the command line is wrong, or selects no file. */
export function readOptions() {
  const { values, positionals } = parse();
  if (values.help) exit(0, USAGE);
  const flags = Object.keys(SELECTIONS).filter((flag) => values[flag]);
  const files = chosenFiles(flags, positionals);
  if (files.length === 0 && values.failed) exit(0, "there are no failed test files to rerun");
  if (files.length === 0)
    exit(2, `no test file has ${positionals.join(" or ")} in its path; \`npm run build\` makes the files`);
  const [, number, count] = /^([1-9]\d?)\/([1-9]\d?)$/.exec(values.shard)?.map(Number) ?? [];
  if (!(number <= count)) exit(2, `--shard takes a part such as 1/3, not "${values.shard}"`);
  return {
    files: shardOf(files, number, count),
    bails: values.bail,
    allowsSkips: values.skips !== false,
    savesTimes: values["save-times"],
  };
}

function parse() {
  const options = Object.fromEntries(FLAGS.map((flag) => [flag, { type: "boolean" }]));
  options.shard = { type: "string", default: "1/1" };
  try {
    return parseArgs({ options, allowPositionals: true, allowNegative: true });
  } catch (error) {
    return exit(2, `${error.message.split(". ")[0]}\n\n${USAGE}`);
  }
}

function exit(status, text) {
  (status === 0 ? console.log : console.error)(text);
  process.exit(status);
}
