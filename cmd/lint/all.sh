#!/bin/sh
# Runs the linters that 'make lint-quick' leaves out, and fails if a generated file is stale. 'make lint' sets STATICCHECK.
set -eu
# The linters spend much of their time collecting garbage.
export GOGC=300 GOMEMLIMIT=4GiB
go vet -cgocall=false ./...
# This check opens the sources by a path that, under -trimpath, may be cached from another checkout.
go vet -cgocall -trimpath=false $(go list -f '{{if .CgoFiles}}{{.Dir}}{{end}}' ./...)
go vet -tags embed ./cmd/internal/assets
GOOS=js GOARCH=wasm CGO_ENABLED=0 go vet ./cmd/verifier
go run "$STATICCHECK" ./...
sh cmd/lint/scripts.sh
APIDIFF=golang.org/x/exp/cmd/apidiff@v0.0.0-20260112195511-716be5621a96 sh cmd/lint/apidiff.sh

sums() { git ls-files -z --cached --others --exclude-standard | xargs -0 sha256sum 2>/dev/null || true; }
sums >build/sources.sha256
sh cmd/generate/all.sh
sums | diff build/sources.sha256 - || { echo 'generated files were stale: look at them and commit them'; exit 1; }

if go run golang.org/x/vuln/cmd/govulncheck@v1.9.0 ./... >build/govulncheck.txt 2>&1; then
	echo 'govulncheck: nothing known'
elif grep -qiE 'vulnerability database|fetching vulnerabilities|dial tcp|no such host|connection refused|forbidden' build/govulncheck.txt; then
	echo 'govulncheck: SKIPPED, its database cannot be reached from here'
else
	cat build/govulncheck.txt
	exit 1
fi
