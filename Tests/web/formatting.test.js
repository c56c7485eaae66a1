// Emphasis, code and links in a message's text.

import assert from "node:assert/strict";
import { parse, targets } from "../../Sources/Web/app/lib/formatting.js";
import { findLinks, hasLink } from "../../Sources/Web/sdk/text/spans.js";
import linkCases from "./link-cases.json" with { type: "json" };

const markup = (parts) =>
  parts.map((part) => typeof part === "string" ? part : `<${part.kind}>${markup(part.parts)}</>`).join("");
const shown = (text, mentions) => markup(parse(text, mentions));
const linksIn = (text) => findLinks(text).map(({ start, end }) => text.slice(start, end));

Deno.test("commands, paths, formulas and smileys stay as typed", () => {
  for (
    const text of [
      "rm /tmp/*.log /var/*.log",
      "SELECT count(*), max(*)",
      "*.jpg,*.png",
      "SELECT a.*, b.* FROM a, b",
      "cp src/* dst/*",
      "rm *2023* *2024*",
      "then run rm -rf *cache* build*",
      "git branch --list *fix*",
      "cp *a.txt b* && mv _site dist_",
      "cd ~bob; rm a~",
      "ls **/*.js lib/**/*",
      "grep '.*error.*' && find . -name \"*draft*\" --include=*old*",
      "*/5 * * * * /* comment */",
      "char *p = (char*)q; int *a, *b; f(*args, **kwargs)",
      "(a+b)*(c+d)*(e) 2*3*4 x *= 2; y *= 3",
      "arn:aws:s3:*:1:* Accept: */*",
      "C:\\*temp* ~/a ~/b~ cd ~ann/_build_/x _config_.yml $_a_",
      "snake_case_name __init__ 報告_最終_版.xlsx क्षेत्री_नाम_",
      "월~금, 토~일 10時~12時~ ~5 or ~6",
      "^_^ ^_^ -_- -_- *_* ¯\\_(ツ)_/¯ *️⃣ and *️⃣",
      "don`t and won`t, `this' and `that'",
      "f*ck th*t p***word",
      "* a * *no\nend*",
    ]
  ) assert.equal(shown(text), text);
});

Deno.test("emphasis", () => {
  for (
    const [text, expected] of [
      ["*Status:* ok, (*really*) _yes_. ~no~!", "<strong>Status:</> ok, (<strong>really</>) <em>yes</>. <s>no</>!"],
      [
        "*_both_* *C++* *-5 °C* *why?* *🎉*",
        "<strong><em>both</></> <strong>C++</> <strong>-5 °C</> <strong>why?</> <strong>🎉</>",
      ],
      [
        '"*Hello* there" ⚠️*Disk (db7)* Level:*high*',
        '"<strong>Hello</> there" ⚠️<strong>Disk (db7)</> Level:<strong>high</>',
      ],
      ["*yes*/*no* これは*大事*です", "<strong>yes</>/<strong>no</> これは<strong>大事</>です"],
      ["*bold _both_* `a *b*`", "<strong>bold <em>both</></> <code>a *b*</>"],
      ["*do not* rm *.log", "<strong>do not</> rm *.log"],
      ["*never use rm -rf* here, ls is *safe*", "<strong>never use rm -rf</> here, ls is <strong>safe</>"],
      ["- *milk*\n-eggs *now* -- *all*", "- <strong>milk</>\n-eggs <strong>now</> -- <strong>all</>"],
      ["*see https://example.com/a/* *`x`*", "<strong>see <link>https://example.com/a/</></> <strong><code>x</></>"],
    ]
  ) assert.equal(shown(text), expected);
});

Deno.test("a code block hides its language, and nothing else", () => {
  for (
    const [text, expected] of [
      ["```python\nprint(1)\n```", "<pre>print(1)</>"],
      ["``` C++ \r\n  int *a;\r\n```\r\nnext", "<pre>  int *a;</>next"],
      ["```ls\ncd /\n```", "<pre>ls\ncd /</>"],
      ["```python app.py\nexit```", "<pre>python app.py\nexit</>"],
      ["```python``` ```python\n```", "<pre>python</> <pre>python</>"],
      ["```\npython\nexit()\n```", "<pre>python\nexit()</>"],
      ["```from a import b```", "<pre>from a import b</>"],
      ["````md\n```js\nx\n```\n````", "<pre>```js\nx\n```</>"],
      ["``a ` b`` `` `x` `` `a`s ```open", "<code>a ` b</> <code>`x`</> <code>a</>s ```open"],
    ]
  ) assert.equal(shown(text), expected);
});

Deno.test("code, links and email addresses mention nobody", () => {
  assert.equal(
    shown("`@Ann` https://a.example/@Ann bob@Ann @Anna *@Ann*", [["Ann", "u1"]]),
    "<code>@Ann</> <link>https://a.example/@Ann</> bob@Ann @Anna <strong><mention>@Ann</></>",
  );
});

Deno.test("the formatter and search find the same links", () => {
  for (const [text, links] of linkCases) {
    assert.deepEqual(linksIn(text), links);
    assert.equal(targets(parse(text), "link").length, links.length, text);
    assert.equal(hasLink(text), links.length > 0);
  }
  assert.deepEqual(targets(parse("www.bücher.example"), "link"), ["https://www.xn--bcher-kva.example/"]);
});

Deno.test("a link ends before punctuation and other scripts, and only web addresses are links", () => {
  for (
    const [text, expected] of [
      ["見てhttps://example.com/a。次は", "見て<link>https://example.com/a</>。次は"],
      ["https://example.com/wiki/東京、", "<link>https://example.com/wiki/東京</>、"],
      ["https://example.com/_x_،", "<link>https://example.com/_x_</>،"],
      ["see https://example.org/a?b=c).", "see <link>https://example.org/a?b=c</>)."],
      ["```\n*x*\n```\n_www.example.com_", "<pre>*x*</><em><link>www.example.com</></>"],
      ["javascript:alert(1) data:text/html,a", "javascript:alert(1) data:text/html,a"],
    ]
  ) assert.equal(shown(text), expected);
});

Deno.test("long repetitions lose no text", () => {
  for (const unit of ["*a ", "_(", "www.", "http://", "http://a/(", "` \n", "@", "(*-", "rm *a ", "--a "]) {
    const text = unit.repeat(65_536 / unit.length);
    assert.equal(shown(text).replace(/<\w*\/?>/g, ""), text, unit);
  }
});
