#!/bin/sh
# Usage: write-fixtures.sh PART...
# Writes PART/stored.tar.gz with the build of the checkout that contains this script.
set -eu
recording=$(cd "$(dirname "$0")" && pwd)
for part; do
  cd "$recording/$part"
  rm -rf stored
  node write.mjs
  # A queue's reserve is incompressible filler, which a node creates again.
  tar --sparse --sort=name --owner=0 --group=0 --numeric-owner --mtime=2025-06-01T00:00Z \
    --exclude=reserve --exclude='.quorate-lock*' -czf stored.tar.gz stored
  rm -r stored
done
