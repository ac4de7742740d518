#!/bin/sh
# Lints the packages that changed since the last commit, or else those that the last commit changed,
# and runs their part of 'make test'.
set -eu
changed() { git diff --name-only --diff-filter=d "$1" -- '*.go'; }
files=$({ changed HEAD; git ls-files --others --exclude-standard '*.go'; } | sort -u)
[ -n "$files" ] || files=$(changed HEAD~1)
[ -n "$files" ] || { echo 'no Go file has changed'; exit 0; }
unformatted=$(gofmt -l $files)
[ -z "$unformatted" ] || { echo "gofmt: $unformatted"; exit 1; }
packages=$(for f in $files; do echo "./$(dirname "$f")"; done | sort -u)
go vet -cgocall=false $packages
go run "$STATICCHECK" $packages
# Parallel tests wait more than they compute: more of them than there are processors.
go test -vet=off -short -parallel 8 $packages
