// Reads the form that a browser posts for a share.

import { tidy } from "../../lib/text.js";

/** Apps put a link into any of the fields, often into two, and name a file in the title. @param {FormData} form */
export function sharedContent(form) {
  // A form's empty file field has a file without a name.
  const files = form.getAll("files").flatMap((file) => file instanceof File && (file.name || file.size) ? file : []);
  const [title, text, url] = ["title", "text", "url"].map((name) => {
    const value = form.get(name);
    return typeof value === "string" ? tidy(value.replaceAll("\r\n", "\n")) : "";
  });
  const hasTitle = !files.length && !text.includes(title) && title !== url;
  return { files, text: [hasTitle && title, text, !text.includes(url) && url].filter(Boolean).join("\n") };
}
