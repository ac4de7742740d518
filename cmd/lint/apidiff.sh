#!/bin/sh
# Fails if a program that was written against a release's appliance/api or appliance/client would no longer compile.
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
GOBIN=$work go install "$APIDIFF"
broken=0
# The releases from 0.2.0 on.
for commit in 5f62412 c3a82fd a92ac2e 88991ed 6a46424 84d77c28; do
	git cat-file -e "$commit" 2>/dev/null || { echo "NOT RUN: apidiff: needs a clone whose history has commit $commit"; continue; }
	mkdir "$work/$commit"
	git archive "$commit" | tar -x -C "$work/$commit"
	for package in api client; do
		(cd "$work/$commit" && "$work/apidiff" -w "$work/released" "./appliance/$package")
		changes=$("$work/apidiff" -incompatible "$work/released" "./appliance/$package")
		if printf '%s' "$changes" | grep -vxFf cmd/lint/apidiff.txt; then
			echo "apidiff: these changes of appliance/$package break programs written against $commit"
			broken=1
		fi
	done
done
exit $broken
