// Turns a phone number, as people and address books write it, into a `tel:` link (RFC 3966).

/** What precedes an extension, in the page's languages and some others. */
const EXTENSION =
  /^[,;]?(?:x|#|e?xtn?|extensi[oó]n|int|interno|poste|ramal|anexo|dw|durchwahl|доб|内線|内线|分机|分機|转|تحويلة)[:=]?(\d{1,15})(?!\d)(.*)$/iu;
/** Keys to press once the call is answered. A comma or "p" pauses; a semicolon or "w" waits for the caller. */
const TONES = /^[,;pw][\d,;pw*#]{0,60}$/i;
const PARAMETER = /;\s*(?!ext=)([a-z][a-z\d-]*)=([^;]*)/gi;

/** @param {string} text */
const withoutSeparators = (text) => text.replace(/[\s\p{Pd}\p{Cf}−()./]/gu, "");

/** @param {string} tones */
const tonesIn = (tones) => tones.replace(/p/gi, ",").replace(/w/gi, ";").replaceAll("#", "%23");

/** What to dial; undefined for anything but a number, such as a code with * or # that changes a phone's settings. @param {string} phone */
export function phoneLink(phone) {
  const text = phone.normalize("NFKC").replace(/[٠-٩۰-۹]/g, (digit) => String(digit.charCodeAt(0) % 16))
    .replace(/^tel:/i, "").replace(/%(20|23|2[abc]|3b)/gi, decodeURIComponent)
    // "+49 (0)30" shows the prefix that only national calls need.
    .replace(/^(\+\d+\s*)\(0\)/, "$1");
  const parameters = new Map([...text.matchAll(PARAMETER)].map(([, name, value]) => [name.toLowerCase(), value]));
  const [, number, after] = /^(\+?\d{3,20})(?!\d)(.*)$/.exec(withoutSeparators(text.replace(PARAMETER, ""))) ?? [];
  if (!number) return undefined;
  const postDial = withoutSeparators(parameters.get("postd") ?? "").replace(/^(?=[\d*#])/, ",");
  const [, digits, more] = EXTENSION.exec(after) ?? [];
  // `ext` holds only digits. With further keys, the extension becomes a wait and its tones.
  const extension = !more && !postDial && digits;
  const tones = extension ? "" : (digits ? ";" + digits + more : after) + postDial;
  if (tones && !TONES.test(tones)) return undefined;
  // Phones do not read a local number's context, so one that is a prefix goes in front.
  const context = number.startsWith("+") ? "" : parameters.get("phone-context") ?? "";
  const prefix = /^\+\d{1,15}$/.exec(withoutSeparators(context))?.[0] ?? "";
  const domain = /^[a-z\d][a-z\d.-]*$/i.test(context) ? ";phone-context=" + context : "";
  return "tel:" + prefix + number + (extension ? ";ext=" + extension : "") + tonesIn(tones) + domain;
}
