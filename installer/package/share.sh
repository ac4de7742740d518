#!/bin/sh
# Usage: share.sh PROGRAM DIR
#
# Writes the man pages, the shell completion and the manual into DIR, laid out like /usr/share.
# 'make install' and 'make release' run it from the root of the repository.
set -eu
umask 022
program=$1 share=$2

mkdir -p "$share/bash-completion/completions" "$share/zsh/site-functions" "$share/fish/vendor_completions.d"
"$program" completion bash >"$share/bash-completion/completions/gatehouse"
"$program" completion zsh >"$share/zsh/site-functions/_gatehouse"
"$program" completion fish >"$share/fish/vendor_completions.d/gatehouse.fish"

"$program" man "$share/man/man1" >/dev/null
gzip -9nf "$share"/man/man1/gatehouse*.1

# 'manual --out' would refuse to replace the pages that an earlier release has installed.
pages=$(mktemp -d)
trap 'rm -rf "$pages"' EXIT
"$program" manual --out "$pages" >/dev/null
rm "$pages/manual/written.sha256"
mkdir -p "$share/doc/gatehouse"
cp -R "$pages"/* "$share/doc/gatehouse"
