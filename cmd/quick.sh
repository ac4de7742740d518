#!/bin/sh
# Lints the packages that changed since the last commit, or else those that the last commit changed,
# and runs their part of 'make test'.
set -eu
changed() { git diff --name-only --diff-filter=d "$1" -- '*.go'; }
files=$({ changed HEAD; git ls-files --others --exclude-standard '*.go'; } | sort -u)
[ -n "$files" ] || files=$(changed HEAD~1)
[ -n "$files" ] || { echo 'no Go file has changed'; exit 0; }
packages=$(for f in $files; do echo "./$(dirname "$f")"; done | sort -u)
go vet -cgocall=false $packages
go run "$STATICCHECK" $packages
bash cmd/tests/run.sh lint-quick
bash cmd/tests/run.sh lint-errors
# Parallel tests wait more than they compute: more of them than there are processors.
go test -vet=off -short -parallel 8 $packages
