"""MkDocs hook: adds the manual to the site, with the pictures and example files that it links to.

Files keep their path in the repository as their name, so the same links work there and on the site.
"""

import os
import pathlib
import re

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

ROOT = pathlib.Path(__file__).resolve().parents[2]
LOGO = "Sources/Web/app/public/logo.svg"
PICTURES = {".gif", ".jpg", ".png", ".svg", ".webp"}
# The path in a relative Markdown link, or in an HTML picture.
LINK = re.compile(r'(?:(?<=\]\()|(?<=src="))[\w./+-]+(?=[)#"])')


def name(path: pathlib.Path) -> str:
    return path.relative_to(ROOT).as_posix()


def linked(page: pathlib.Path) -> set[pathlib.Path]:
    """The files and folders of the repository that a page links to. MkDocs reports the links that are broken."""
    targets = {(page.parent / link).resolve() for link in LINK.findall(page.read_text())}
    return {target for target in targets if target.is_relative_to(ROOT) and target.exists()}


def title(path: pathlib.Path) -> str:
    return path.read_text().partition("\n")[0].lstrip("# ") if path.suffix == ".md" else path.name


def contents(folder: pathlib.Path) -> list[pathlib.Path]:
    return sorted(path for path in folder.iterdir() if path.is_file() and not path.name.startswith("."))


def listing(folder: pathlib.Path, config: MkDocsConfig) -> File:
    """The page that stands in for a folder. Its title comes from the navigation, or from the folder's name."""
    text = "".join(f"- [{title(path)}]({path.name})\n" for path in contents(folder))
    return File.generated(config, f"{name(folder)}/index.md", content=text)


def on_files(files: Files, config: MkDocsConfig) -> None:
    pages = {*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md")}
    targets = pages.union(*map(linked, pages))
    folders = {path for path in targets if path.is_dir()}
    added = [listing(folder, config) for folder in sorted(folders)]
    for path in sorted((targets - folders).union(*map(contents, folders))):
        file = File(name(path), str(ROOT), config.site_dir, config.use_directory_urls)
        if path.suffix not in PICTURES | {".md"}:
            # Browsers show a text file, whereas they would download or run the original.
            file.dest_uri += ".txt"
        added.append(file)
    for file in added:
        file.dest_uri = file.dest_uri.removeprefix("docs/")
        files.append(file)
    files.append(File.generated(config, "logo.svg", abs_src_path=str(ROOT / LOGO)))


def on_page_markdown(markdown: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    """Points each link to a folder at the folder's listing."""

    def target(link: re.Match[str]) -> str:
        is_folder = (ROOT / page.file.src_uri).parent.joinpath(link[0]).is_dir()
        return os.path.join(link[0], "index.md") if is_folder else link[0]

    return LINK.sub(target, markdown)
