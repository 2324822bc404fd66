/** Where `kvadm cluster secure` keeps the first admin's key and the CA, unless it is told otherwise. */
export const ADMIN_DIRECTORY = "/etc/kvd/admin";
