#!/usr/bin/env bash
# write-fixtures.sh CHECKOUT [PART...]
# Runs PART/write.mjs with the code in CHECKOUT, an installed clone of this release, and stores
# the output beside the script: *.sql files as they are, the directory `stored` as stored.tar.gz.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
checkout=$(cd "$1" && pwd)
shift
release=$(basename "$here")
if [ "$(git -C "$checkout" rev-parse HEAD)" != "$(git -C "$checkout" rev-parse "$release")" ] ||
  ! git -C "$checkout" diff --quiet HEAD; then
  echo "$checkout is not an unmodified checkout of $release" >&2
  exit 1
fi

# This directory resolves every @quorate package. The database clients are linked in.
work=$(mktemp -d "$checkout/tools/package-tests/fixtures-XXXXXX")
trap 'rm -rf "$work"' EXIT
cp -r "$here/." "$work"
mkdir -p "$work/node_modules/@quorate"
ln -s "$checkout"/packages/transactions/node_modules/{pg,mysql2} "$work/node_modules"
ln -s "$checkout/packages/distributed-lock/node_modules/redis" "$work/node_modules"
ln -s "$checkout/tools/servers" "$work/node_modules/@quorate"

[ $# -gt 0 ] || set -- $(cd "$here" && dirname -- */write.mjs)
for part in "$@"; do
  cd "$work/$part"
  rm -f ./*.sql
  node --conditions=@quorate/source --import @oxc-node/core/register write.mjs
  if [ -d stored ]; then
    tar --sparse --sort=name --owner=0 --group=0 --numeric-owner -czf "$here/$part/stored.tar.gz" stored
  fi
  find . -maxdepth 1 -name '*.sql' -exec cp {} "$here/$part" \;
  echo "wrote $part"
done
