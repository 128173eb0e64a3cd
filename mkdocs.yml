site_name: Queue Lab
site_description: An interactive lesson on queues and background jobs

theme:
  name: material
  font: false # Use system fonts, so the site loads nothing from other hosts.
  features:
    - content.code.copy
    - navigation.footer
    - navigation.sections
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
    - media: "(prefers-color-scheme: dark)"
      scheme: slate

nav:
  - Home: index.md
  - Using Queue Lab:
      - Install: install.md
      - Learner's guide: learning.md
      - Teaching a class: teaching.md
      - Lesson plans: plans.md
      - Publishing: publishing.md
      - Build it: build-it.md
      - Playground: playground.md # extras
      - Real queues: real-queues.md # extras
      - Deployment: deployment.md
      - Accessibility: accessibility.md
  - Reference:
      - Command line: cli.md
      - HTTP API: http-api.md
      - Page-level tests: page-tests.md
      - Python API: python-api.md
      - Upgrading an early clone: early-clones.md
  - Development:
      - Architecture: architecture.md
      - Add a chapter: authoring.md
      - Content reference: content-reference.md
      - Performance: performance.md

plugins:
  - search
  - mkdocstrings:
      handlers:
        python:
          paths: [.]
          options:
            filters: ["!^_"]
            heading_level: 2
            members_order: source
            merge_init_into_class: true
            separate_signature: true
            show_root_full_path: false
            show_root_heading: true
            show_signature_annotations: true

validation:
  omitted_files: warn
  unrecognized_links: warn
  anchors: warn

markdown_extensions:
  - admonition
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      toc_depth: 3
