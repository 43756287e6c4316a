# The settings of dev/release/site. pages.py adds the navigation and the pages outside docs/.
site_name: Quorate
docs_dir: ../../../docs
site_dir: ../../../target/site
use_directory_urls: false # so that the site also works from a folder, without a web server
strict: true
validation:
  omitted_files: ignore # the pages of linked source files
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
hooks: [pages.py]
theme:
  name: material
  font: false # the site loads nothing from other hosts
  features: [navigation.tabs, navigation.sections, navigation.top, search.highlight, content.code.copy]
  palette:
    - { media: "(prefers-color-scheme: light)", scheme: default }
    - { media: "(prefers-color-scheme: dark)", scheme: slate }
extra:
  generator: false
extra_css: [site.css]
extra_javascript: [site.js]
plugins:
  - search:
      separator: '[\s\-,:!?@=\[\]()"`/]+|\.(?!\d)' # finds the parts of flags, paths and problem codes
      # No stemmer: with it, the theme labels words as "Missing" that a result contains, such as "restore".
      pipeline: [trimmer, stopWordFilter]
      fields:
        title: { boost: 2 } # with the default of 1000, one word in a heading outweighs the rest of the query
markdown_extensions:
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } } # the anchors of GitHub
