// The formats of dates and numbers, and plural forms.

import { deepStrictEqual as same, equal } from "node:assert/strict";
import { formatDate, formatNumber, loadLanguage, plural } from "../../Sources/Web/app/lib/i18n.js";

const TIME = new Date(2026, 2, 4, 15, 30).getTime();

function browse(languages, choice = "", catalogue = {}) {
  Object.defineProperty(navigator, "languages", { value: languages.split(","), configurable: true });
  globalThis.document = { documentElement: {} };
  globalThis.fetch = () => Response.json(catalogue);
  return loadLanguage(choice);
}

Deno.test("figures follow the region, and words the page's language", async () => {
  const cases = [
    ["en-US", "", "3/4/26|March 4|3:30 PM|1.5|1.5 days"],
    ["fr-FR", "", "04/03/26|4 mars|15:30|1,5|1,5 jour"],
    ["fr-FR", "en", "04/03/26|4 March|15:30|1,5|1,5 days"],
    ["fi-FI,en-US", "", "4.3.26|4 March|15:30|1,5|1,5 days"],
    ["sv-SE,de", "", "26-03-04|4. März|15:30|1,5|1,5 Tage"],
    ["frp-FR", "", "04/03/26|4 March|15:30|1,5|1,5 days"],
    ["en-US@posix", "", "3/4/26|March 4|3:30 PM|1.5|1.5 days"],
  ];
  for (const [languages, choice, expected] of cases) {
    await browse(languages, choice);
    const shown = [
      formatDate(TIME, { day: "numeric", month: "numeric", year: "2-digit" }),
      formatDate(TIME, { day: "numeric", month: "long" }),
      formatDate(TIME, { hour: "numeric", minute: "2-digit" }),
      formatNumber(1.5),
      formatNumber(1.5, { style: "unit", unit: "day", unitDisplay: "long" }),
    ];
    equal(shown.join("|").replace(/\s/g, " "), expected, languages);
  }
});

Deno.test("plural forms follow the language, not the region", async () => {
  const catalogue = { days: { one: "one", few: "few", many: "many", other: "other" } };
  const forms = () => [1, 2, 5, 21].map((count) => plural(count, "day", "days"));
  await browse("kk-KZ,ru", "", catalogue);
  same(forms(), ["one", "few", "many", "one"]);
  await browse("pl", "", catalogue);
  same(forms(), ["one", "few", "many", "many"]);
});
