/** Lets rules name the subject of a certificate as Kafka spells it, although principals have OpenSSL's spelling. */

/** OpenSSL's names for the attributes that Java spells differently. */
const attributeNames: ReadonlyMap<string, string> = new Map([
  ['STREET', 'street'],
  ['1.2.840.113549.1.9.1', 'emailAddress'],
  ['2.5.4.4', 'SN'],
  ['2.5.4.5', 'serialNumber'],
  ['2.5.4.12', 'title'],
  ['2.5.4.13', 'description'],
  ['2.5.4.15', 'businessCategory'],
  ['2.5.4.17', 'postalCode'],
  ['2.5.4.42', 'GN'],
  ['2.5.4.43', 'initials'],
  ['2.5.4.46', 'dnQualifier'],
  ['2.5.4.65', 'pseudonym'],
  ['2.5.4.97', 'organizationIdentifier'],
])

/** One attribute in RFC 2253, with the separator that follows it. */
const attribute = /(CN|C|L|ST|O|OU|STREET|DC|UID|\d[\d.]+)=((?:[^\\,+]|\\.)*)([,+]|$)/gsy

/** Returns the principals to which a rule for `principal` applies. */
export function spellingsOf(principal: string): readonly string[] {
  const subject = principal.startsWith('User:') ? principal.slice('User:'.length) : ''
  const attributes = [...subject.matchAll(attribute)]
  if (attributes.at(-1)?.[3] !== '') return [principal]
  const parts = attributes.map(
    ([, name = '', value = '', separator]) =>
      `${attributeNames.get(name) ?? name}=${valueOf(value)}${separator === '+' ? ' + ' : separator}`,
  )
  return [...new Set([principal, `User:${parts.join('')}`])]
}

function valueOf(text: string): string {
  // Java writes the value of an attribute without a name in DER: a UTF8String, PrintableString or IA5String.
  const hex = /^#(?:0c|13|16)(?:[0-7].|81..)((?:[\da-f]{2})*)$/.exec(text)?.[1]
  const plain = hex === undefined ? text.replaceAll(/\\(.)/gs, '$1') : Buffer.from(hex, 'hex').toString()
  const escaped = plain.replaceAll(/[,+"\\<>;]|^[# ]| $/g, '\\$&')
  // Any other spelling, such as OpenSSL's escape for a control character, must not come to name another subject.
  return hex === undefined && /^#|\\[\dA-F]/.test(text) ? text : escaped
}
