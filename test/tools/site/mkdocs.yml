# hooks.py adds the sidebar, and renders the pages.
site_name: Lanternist
docs_dir: ../../../docs
site_dir: ../../../build/site
exclude_docs: "*.go"
hooks: [hooks.py]

strict: true
validation:
  omitted_files: warn
  anchors: warn

theme:
  name: material
  font: false # it would come from another host
  features: [navigation.sections, search.highlight, content.code.copy]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default}
    - {media: "(prefers-color-scheme: dark)", scheme: slate}
extra_css: [assets/site.css]

plugins:
  - search:
      separator: '[\s\-,:;!?=\[\]{}()"/]+|\.(?!\d)' # so that wait_for finds http.wait_for
  - offline # the search also works without a web server
extra:
  polyfills: [assets/iframe-worker.js]
