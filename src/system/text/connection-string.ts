/** A pattern for the names of rclone's settings that may hold a credential. */
export const SECRET_NAME = String.raw`\w*(?:key|secret|pass|token|credential|sas_url|header|cookie)\w*`;
const SECRET_PARAMETER = new RegExp(`(,${SECRET_NAME}=)(?:(?:'[^']*')+|(?:"[^"]*")+|[^,:'\\s]+)`, "gi");

/** Redacts a message that may quote a connection string, because it was passed in place of something else. */
export function withoutSecretParameters(message: string): string {
  return message.replaceAll(SECRET_PARAMETER, "$1***");
}

/** An access token, a PEM private key, a backup's private key, and the password in a URL. */
const SECRETS = [
  /kvd2key_[\w-]+|(?<=\.)[\w-]{42}[AEIMQUYcgkosw048](?![\w/-])/g,
  /(?<=BEGIN [A-Z ]{0,20}PRIVATE KEY-----)[\w\s+/=\\]+/g,
  /(?<=AGE-SECRET-KEY-1)\w+/g,
  /(?<=:\/\/[^\s:/@]{0,64}:)[^\s/@]+(?=@)/g,
];

/** Redacts every credential that can be recognized by its form. */
export function withoutSecrets(message: string): string {
  return SECRETS.reduce((text, secret) => text.replaceAll(secret, "***"), withoutSecretParameters(message));
}
