const HERE = import.meta.dirname;

/** The directory with kvd's package.json. This module runs from build/src/system/io, or as part of a bundle in build/programs/cli. */
export const PACKAGE_ROOT = HERE.slice(0, HERE.lastIndexOf("/build/"));
