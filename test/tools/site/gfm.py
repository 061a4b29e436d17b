"""Renders Markdown as GitHub does.

The parser of MkDocs is not CommonMark. It misreads options after a fence, lists that are nested by two spaces, and
Markdown in <details>.
"""

import re
from collections.abc import Iterator, Sequence
from html import escape

from markdown_it import MarkdownIt
from markdown_it.token import Token
from mdit_py_plugins.anchors import anchors_plugin
from mdit_py_plugins.tasklists import tasklists_plugin
from pygments import highlight
from pygments.formatters import HtmlFormatter
from pygments.lexers import get_lexer_by_name
from pygments.util import ClassNotFound

DIAGRAM = '<pre class="mermaid">'


def parse(markdown: str) -> list[Token]:
    """Return the blocks of a page. Headings have the ids that GitHub gives them."""
    return _parser.parse(markdown)


def render(blocks: Sequence[Token]) -> str:
    """Return the HTML of the blocks, with the classes that the theme expects."""
    return str(_parser.renderer.render(blocks, _parser.options, {}))


def links(blocks: Sequence[Token]) -> Iterator[tuple[Token, str]]:
    """Yield each link and image, and the name of the attribute with its URL."""
    for block in blocks:
        for token in block.children or []:
            yield from ((token, name) for name in ("href", "src") if name in token.attrs)


def text(inline: Token) -> str:
    """Return the text of a heading without its markup."""
    return "".join(child.content for child in inline.children or [])


def _fence(_renderer: object, blocks: Sequence[Token], index: int, *_: object) -> str:
    language, _space, options = blocks[index].info.partition(" ")
    source = blocks[index].content
    if language == "mermaid":
        return f"{DIAGRAM}<code>{escape(source)}</code></pre>\n"
    try:
        code = highlight(source, get_lexer_by_name(language, stripnl=False), HtmlFormatter(nowrap=True))
    except ClassNotFound:
        code = escape(source)
    caption = ""
    if title := re.search(r'title="([^"]+)"', options):
        action = "Append to " if "append" in options.split() else ""
        caption = f'<span class="filename">{action}{escape(title[1])}</span>'
    return f'<div class="highlight">{caption}\n<pre><code>{code}</code></pre></div>\n'


_parser = MarkdownIt("commonmark").enable(["table", "strikethrough"])
_parser.use(anchors_plugin, max_level=6).use(tasklists_plugin)
_parser.add_render_rule("fence", _fence)
