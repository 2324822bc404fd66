/** The default directory in which `kvadm cluster secure` stores the initial admin key and the CA. */
export const ADMIN_DIRECTORY = "/etc/kvd/admin";
