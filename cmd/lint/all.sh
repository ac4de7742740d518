#!/bin/sh
# Runs the linters that 'make lint-quick' leaves out, and fails if a generated file is stale. 'make lint' sets STATICCHECK and ERRCHECK.
set -eu
# The linters spend much of their time collecting garbage.
export GOGC=300 GOMEMLIMIT=4GiB
go vet $(go list -f '{{if not .CgoFiles}}{{.ImportPath}}{{end}}' ./...)
# With cgo, vet opens the sources by a path that may be cached from another checkout. The idle flag -D keeps checkouts apart.
cgo=$(go list -f '{{if .CgoFiles}}{{.ImportPath}}{{end}}' ./...)
go vet -gcflags="-D=$(pwd | cksum | tr -d ' ')" $cgo
go vet -tags embed ./cmd/internal/assets
GOOS=js GOARCH=wasm CGO_ENABLED=0 go vet ./cmd/verifier
go run "$STATICCHECK" ./...
bash cmd/tests/run.sh lint-errors
sh cmd/lint/scripts.sh
APIDIFF=golang.org/x/exp/cmd/apidiff@v0.0.0-20260112195511-716be5621a96 sh cmd/lint/apidiff.sh

sums() { git ls-files -z --cached --others --exclude-standard | xargs -0 sha256sum 2>/dev/null || true; }
sums >build/sources.sha256
sh cmd/generate/all.sh
sums | diff build/sources.sha256 - || { echo 'generated files were stale: look at them and commit them'; exit 1; }

# The query takes no time to find that the database is out of reach. A scan would first load every package.
govulncheck=golang.org/x/vuln/cmd/govulncheck@v1.9.0
if ! go run $govulncheck -mode=query -json stdlib@1.26.0 >build/govulncheck.txt 2>&1 &&
	grep -qiE 'dial tcp|no such host|connection refused|forbidden' build/govulncheck.txt; then
	echo 'NOT RUN: govulncheck: needs the internet, for its database'
else
	go run $govulncheck ./...
fi
