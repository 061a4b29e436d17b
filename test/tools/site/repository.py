"""Makes pages of the files outside docs/. The repository has no public address to which a link could lead."""

import re
import subprocess
from pathlib import Path
from urllib.parse import quote


class Repository:
    """The files and folders that git tracks. Others may hold secrets, and a clone lacks them."""

    def __init__(self, root: Path) -> None:
        self.root = root
        names = subprocess.check_output(["git", "ls-files", "-z"], cwd=root, text=True).split("\0")[:-1]
        files = [Path(name) for name in names if (root / name).exists()]
        self.paths = {root / path for file in files for path in (file, *file.parents)}

    def uri(self, path: Path) -> str:
        """Return the name of the path's page in the site."""
        name = path.relative_to(self.root).as_posix()
        return f"repository/{name.removesuffix('.md')}.md"

    def markdown(self, path: Path) -> str:
        """Return a Markdown file as it is, another text file as a code block, and a folder as a list."""
        title = f"# `{path.relative_to(self.root)}`\n\n"
        if path.is_dir():
            entries = sorted(entry.name for entry in self.paths if entry.parent == path)
            return title + "".join(f"- [`{name}`]({quote(path.name)}/{quote(name)})\n" for name in entries)
        try:
            content = path.read_text(encoding="utf-8")
        except UnicodeDecodeError:
            return title + "This file is not text. Open it in the repository.\n"
        if path.suffix == ".md":
            return content
        fence = "```" + max(re.findall("`+", content), default="")
        return f"{title}{fence}{path.suffix[1:]}\n{content.rstrip()}\n{fence}\n"
