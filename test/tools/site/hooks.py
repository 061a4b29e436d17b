"""The hooks that MkDocs calls, in their order. Each warning fails the build."""

import logging
import re
import sys
from html import escape
from itertools import pairwise
from pathlib import Path
from urllib.parse import unquote, urlsplit

from markdown_it.token import Token
from markdown_it.tree import SyntaxTreeNode
from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files, InclusionLevel
from mkdocs.structure.pages import Page
from mkdocs.structure.toc import AnchorLink, TableOfContents

import gfm
from repository import Repository

MODULES = Path(sys.prefix, "node_modules")  # site.mk installs them into the virtual environment
ASSETS = {
    "assets/site.css": Path(__file__).with_name("site.css"),
    "assets/mermaid.js": MODULES / "@mermaid-js/tiny/dist/mermaid.tiny.js",
    "assets/mermaid.LICENSE": MODULES / "@mermaid-js/tiny/LICENSE",
    "assets/iframe-worker.js": MODULES / "iframe-worker/shim/index.js",
    "assets/iframe-worker.LICENSE": MODULES / "iframe-worker/LICENSE",
}

Sidebar = list[dict[str, "str | Sidebar"]]

log = logging.getLogger("mkdocs.hooks")
parsed: dict[str, list[Token]] = {}  # the blocks of each page, by its src_uri


def on_files(files: Files, config: MkDocsConfig) -> None:
    """Parse the pages and resolve their links. Add the sidebar, the assets, and the linked files outside docs/."""
    docs = Path(config.docs_dir).resolve()
    repository = Repository(docs.parent)
    known = {docs / file.src_uri: file for file in files if file.inclusion != InclusionLevel.EXCLUDED}
    pending = [path for path, file in known.items() if file.is_documentation_page()]
    while pending:
        path = pending.pop()
        page = known[path]
        parsed[page.src_uri] = gfm.parse(page.content_string)
        for link, attribute in gfm.links(parsed[page.src_uri]):
            url = urlsplit(str(link.attrs[attribute]))
            target = (path.parent / unquote(url.path)).resolve() if url.path else path
            if link.type == "image" and target not in known:
                log.warning("%s: the image %s is not a file in docs/", path, url.geturl())
                continue
            if url.scheme or url.netloc:
                continue
            if target not in known:
                if target not in repository.paths:
                    log.warning("%s: the link %s leads to no file that git tracks", path, url.geturl())
                    continue
                uri, content = repository.uri(target), repository.markdown(target)
                known[target] = File.generated(config, uri, content=content, inclusion=InclusionLevel.NOT_IN_NAV)
                files.append(known[target])
                pending.append(target)
            link.meta = {"file": known[target], "anchor": unquote(url.fragment), "written": url.geturl()}
            link.attrs[attribute] = url._replace(path=known[target].url_relative_to(page)).geturl()
    config["nav"] = _sidebar(parsed["index.md"])
    for uri, path in ASSETS.items():
        files.append(File.generated(config, uri, abs_src_path=str(path)))


def on_page_markdown(_markdown: str, page: Page, **_: object) -> str:
    """Leave only the title to the parser of MkDocs."""
    return next(
        (f"# {inline.content}" for block, inline in pairwise(parsed[page.file.src_uri]) if block.tag == "h1"), ""
    )


def on_page_content(_html: str, page: Page, files: Files, **_: object) -> str:
    """Render the page, and record its anchors and links, which MkDocs then compares."""
    blocks = parsed[page.file.src_uri]
    page.toc = _contents(blocks)
    page.present_anchor_ids = {str(block.attrs["id"]) for block in blocks if "id" in block.attrs}
    page.links_to_anchors = {}
    for link, _attribute in gfm.links(blocks):
        if anchor := link.meta.get("anchor"):
            page.links_to_anchors.setdefault(link.meta["file"], {})[anchor] = link.meta["written"]
    page.meta["search"] = {"exclude": page.parent is None}  # the index, and the pages that it does not list
    html = re.sub(r"^<!--.*-->\n", "", gfm.render(blocks))  # the search would take a marker for an empty section
    if gfm.DIAGRAM in html:
        html += f'<script src="{files.src_uris["assets/mermaid.js"].url_relative_to(page.file)}"></script>\n'
    return html


def _sidebar(index: list[Token]) -> Sidebar:
    """Return a section for each list of the index, with the heading above it as its title."""
    sidebar: Sidebar = [{"Contents": "index.md"}]
    title = ""
    for node in SyntaxTreeNode(index).children:
        if node.type == "heading":
            title = node.children[0].content
        elif node.tag in ("ol", "ul"):
            sidebar.append({title: _entries(node)})
    return sidebar


def _entries(items: SyntaxTreeNode) -> Sidebar:
    entries: Sidebar = []
    for item in items.children:
        paragraph, *nested = item.children
        line = paragraph.children[0]
        first = line.children[0]
        if nested:
            entries.append({line.content: _entries(nested[0])})
        elif "file" in first.meta:
            entries.append({"".join(part.content for part in first.children): first.meta["file"].src_uri})
        else:
            log.warning("index.md: the item %r must begin with a link to a page, or have a list", line.content)
    return entries


def _contents(blocks: list[Token]) -> TableOfContents:
    top: list[AnchorLink] = []
    for block, inline in pairwise(blocks):
        if block.type == "heading_open":
            level, siblings = int(block.tag[1]), top
            while siblings and siblings[-1].level < level:
                siblings = siblings[-1].children
            siblings.append(AnchorLink(escape(gfm.text(inline)), str(block.attrs["id"]), level))
    return TableOfContents(top)
