/** A pattern for the names of rclone's settings that may hold a credential. */
export const SECRET_NAME = String.raw`\w*(?:key|secret|pass|token|credential|sas_url|header|cookie)\w*`;
const SECRET_PARAMETER = new RegExp(`(,${SECRET_NAME}=)(?:(?:'[^']*')+|(?:"[^"]*")+|[^,:'\\s]+)`, "gi");

/** Redacts a message that may quote a connection string, because it was passed in place of something else. */
export function withoutSecretParameters(message: string): string {
  return message.replaceAll(SECRET_PARAMETER, "$1***");
}
