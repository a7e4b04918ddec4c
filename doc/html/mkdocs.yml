# The HTML manual; see local.mk. hooks.py supplies the pages, the navigation and the search index.
site_name: dfs manual
docs_dir: ..
use_directory_urls: false
theme:
  name: null
  custom_dir: theme
  static_templates: [search.html]
hooks: [hooks.py]
# The search plugin of MkDocs cannot load its index from a file:// URL.
plugins: []
markdown_extensions:
  - pymdownx.highlight: {use_pygments: false}
  - pymdownx.superfences
  - sane_lists
  - toc: {permalink: "#"}
