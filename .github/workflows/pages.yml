# Publishes the documentation site. It needs the setting that docs/ci-and-releases.md describes.
name: pages
on:
  push:
    branches: [main]
  workflow_dispatch:
concurrency: pages
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
      pages: read # the site's path prefix
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - id: site
        uses: actions/configure-pages@v6
      - run: npx -y pnpm@12 docs:build
        env:
          SITE_PREFIX: ${{ steps.site.outputs.base_path }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: docs/.vitepress/dist
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write # proves to Pages which branch is published
    environment:
      name: github-pages
      url: ${{ steps.publish.outputs.page_url }}
    steps:
      - id: publish
        uses: actions/deploy-pages@v5
