"""Builds small manuals with the real configuration."""

import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

INDEX = "# Manual\n\n## Part\n\n- Group\n  - [Label](a.md): a remark\n"
PAGE = """<!-- example -->
# Title

## `a.b` & c_d

[Here](#ab--c_d), [outside](../NOTES.md#notes-1), and a [folder](../examples).
- outer
  - [ ] inner

<details>
<summary>Setup</summary>

```text title="a.txt" append
<b>[no link](missing.md)
```

</details>

```mermaid
flowchart TD
```
"""


class SiteTest(unittest.TestCase):
    def build(self, files: dict[str, str]) -> subprocess.CompletedProcess[str]:
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.site = root / "build/site"
        tool = shutil.copytree(Path(__file__).parent, root / "test/tools/site")
        common = {
            "docs/index.md": INDEX,
            "NOTES.md": "# Notes\n## Notes",
            ".gitignore": "secret",
            "examples/secret": "",
        }
        for name, content in (common | files).items():
            (root / name).parent.mkdir(exist_ok=True)
            (root / name).write_text(content)
        for command in ("init", "--quiet"), ("add", "."):
            subprocess.run(["git", *command], cwd=root, check=True)
        return subprocess.run([sys.executable, "-m", "mkdocs", "build"], cwd=tool, capture_output=True, text=True)

    def test_pages(self) -> None:
        result = self.build({"docs/a.md": PAGE, "examples/b.txt": "```\n<b>"})
        self.assertEqual(result.returncode, 0, result.stderr)
        page = (self.site / "a.html").read_text()
        for pattern in (
            r"(?s)Part.*Group.*Label.*<article",
            r'<h2 id="ab--c_d">',
            r'href="repository/NOTES.html#notes-1"',
            r'outer\s<ul.*\s<li.*type="checkbox"',
            r"</summary>\s.*Append to a.txt</span>\s<pre><code>&lt;b&gt;\[no link\]",
            r'<script src="assets/mermaid.js">',
        ):
            self.assertRegex(page, pattern)
        self.assertNotRegex(page, r"<(script|link|img)[^>]*//")
        self.assertIn("```\n&lt;b&gt;", (self.site / "repository/examples/b.txt.html").read_text())
        self.assertNotIn("secret", (self.site / "repository/examples.html").read_text())

    def test_mistakes(self) -> None:
        urls = ["gone.md", "../gone.md", "#own", "index.md#other", "../NOTES.md#outside", "../examples/secret"]
        image = "https://example.invalid/a.png"
        page = "".join(f"[a]({url})\n" for url in urls) + f"![a]({image})"
        result = self.build({"docs/a.md": page, "docs/unlisted.md": "", "docs/index.md": INDEX + "- Empty group"})
        self.assertNotEqual(result.returncode, 0)
        mistakes = [*urls, image, "unlisted.md", "Empty group"]
        for mistake in mistakes:
            self.assertIn(mistake, result.stderr)
        self.assertEqual(result.stderr.count("WARNING -"), len(mistakes), result.stderr)
