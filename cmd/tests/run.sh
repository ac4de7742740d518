#!/bin/bash
# Runs the tests of the make target $1. TESTFLAGS holds more flags for go test, such as -shuffle=on or -count=1.
set -eu -o pipefail

# The slowest package takes five minutes on two idle cores, and several times that on a busy machine.
hangs=40m
# More packages, and tests in each, run at once than there are cores, because the cluster tests mostly wait.
atonce=$(($(nproc) + 1))
# Collecting less often saves up to a third of a package's time. Debug information would double that of linking.
gotest() { GOGC=300 go test -vet=off -ldflags='-s -w' -timeout $hangs -p $((atonce + 1)) -parallel $atonce ${TESTFLAGS:-} "$@"; }
# The random seed of the chaos tests differs on every run.
seed=${SEED:-$(date +%s)}

# The slowest packages start first, so that no core is idle at the end.
longest="./appliance ./cmd/gatehouse ./appliance/web/console ./appliance/web/capture ./appliance/web/rest ./store/state ./engine/document ./cluster
	./appliance/ops/membership"
# The tests of these programs belong to 'make test-full' as a whole.
tools="./cmd/eval/... ./cmd/chaos/..."
# These take minutes with the race detector, so they are left to 'make chaos-races', which a release must pass.
slow="./appliance/web/rest ./appliance/web/console ./appliance/ops/keyrotation ./appliance/kyc/measurement
	./appliance/kyc/packs ./appliance/ops/auditlog
	./engine ./engine/document ./engine/picture ./store/audit ./store/audit/index ./store/audit/segment"

lines() { printf '%s\n' "$@"; }
packages() { go list -e -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' "$@" | sed 's/^gatehouse/./'; }
product() { lines $longest; packages ./... | grep -vxFf <(lines $longest; packages $tools); }

# libraries lists those whose code or tests match the expression $1.
libraries() { product | grep -xFf <(grep -rlE --include='*.go' "$1" ./appliance ./cluster ./engine ./store | xargs dirname); }
# raced lists the libraries that start goroutines or servers, except the slow ones. 'make chaos' races those that only have locks.
raced() {
	libraries '^\s*go |\.Go\W|AfterFunc|synctest|httptest|appliancetest' | grep -vxFf <(lines $slow)
	lines ./appliance/kyc/verification # The packages below it start its goroutines.
}

# race runs the race detector, which leaves out the tests marked testtier.Sequential. It would make loops over pixels take ten
# times as long, so their packages are compiled without it.
race() {
	local pixels=(-gcflags={gatehouse/engine/{picture,document/{geom,grey,outline,mrzscan},face,recapture,specimen/...},image/...,golang.org/x/image/...}='-dwarf=false -race=false')
	gotest -json -short -race -p $atonce -parallel 2 "${pixels[@]}" "$@"
}

# using filters a list of packages for those whose tests match the expression $1.
using() { grep -xFf <(grep -rlE --include='*_test.go' --exclude-dir=build "$1" . | xargs dirname); }

# marked filters a list of packages for those that have a full tier (store/testtier). That of cmd/lint is 'make lint-quick'.
marked() { using 'testtier\.Full|testing\.Short' | grep -vx ./cmd/lint; }

# kept tests the product's packages that pass the filter $1, with further flags. Linking takes a third of 'make test', so the
# binaries are kept, and go test links only those that have changed. It names them after their folders, so packages of the
# same name take turns.
kept() {
	local turns turn some failed=0
	turns=$(product | awk -F/ '{ print ++seen[$NF], $0 }')
	for turn in $(cut -d' ' -f1 <<<"$turns" | sort -u); do
		some=$(sed -n "s/^$turn //p" <<<"$turns" | $1) || continue
		gotest -json -o "build/test-programs/$turn/" "${@:2}" $some || failed=1
	done
	return $failed
}

go build -ldflags='-s -w' -o build/tests ./cmd/tests
tests="'$PWD/build/tests'"
# report shows the events of go test -json, with every check that did not run, and keeps them.
events=build/$1.json
report() { build/tests report "$events"; }

case $1 in
lint-quick)
	unformatted=$(gofmt -l appliance cluster cmd engine installer store ui)
	[ -z "$unformatted" ] || { echo "gofmt: $unformatted"; exit 1; }
	gotest -json -exec "$tests full" ./cmd/lint | report
	;;
lint-errors)
	GOBIN=$PWD/build go install "$ERRCHECK"
	gotest -json -count 1 -run '^TestNewCodeChecksErrors$' ./cmd/lint -errcheck "$PWD/build/errcheck" | report
	;;
test)
	sh cmd/deps.sh test
	# Cached inferences are of no use after a day, because specimens follow the calendar.
	[ ! -d build/inferences ] || find build/inferences -type f -mtime +0 -delete
	hangs=10m kept cat -short | report
	;;
test-full) # the marked tests, the tools' tests and the race detector
	sh cmd/deps.sh test full
	{
		failed=0
		GATEHOUSE_TEST_RACED=$(go list -f '{{.Dir}}' $(raced)) kept marked -exec "$tests full" || failed=1
		gotest -json $tools || failed=1
		race $(raced) || failed=1
		exit $failed
	} | report
	;;
test-times) # the CPU time of the tests of 'make test', which run one at a time in each package; TESTFLAGS=-short=false adds the full tier
	sh cmd/deps.sh test
	rm -f build/test-times.json
	TESTFLAGS="-short ${TESTFLAGS:-}" kept cat -parallel 1 -exec "$tests meter '$PWD/build/test-times.json'" | build/tests report build/test.json
	build/tests times build/test-times.json
	;;
fuzz) # Before 1.27, Go sometimes reports the end of the time as a failure (golang/go#75804). Such a target is run again.
	for pkg in $(go list ${FUZZED:-./...}); do
		for f in $(go test -list '^Fuzz' "$pkg" | grep '^Fuzz' || true); do
			echo "$pkg $f"
			fuzz() { go test -run '^$' -fuzz "^$f\$" -fuzztime "${FUZZTIME:-1m}" -fuzzminimizetime 10x -parallel 2 "$pkg"; }
			fuzz | tee build/fuzz.txt || { grep -qx ' *context deadline exceeded' build/fuzz.txt && fuzz; } || exit 1
		done
	done
	;;
chaos-generator) # a million random commands; they differ on every run, so this is the likeliest to fail
	GOGC=400 go test -timeout 2h -count 1 -run '^TestGenerator$' ./store/state -steps 1000000 -seed "$seed"
	;;
chaos-backup) # random writes, administration and faults: whenever a backup verifies, it must restore
	go test -timeout 2h -count 1 -v -run '^TestVerifiedBackupRestores$' ./appliance -backup-seed "$seed" -backup-seeds 6 -backup-rounds 2
	;;
interop) # Credo, an independent wallet, against three nodes and a browser; then the EU's reference libraries, which need Maven and a JDK
	sh cmd/deps.sh test
	mkdir -p build/credo
	: >build/credo/go.mod # npm packages contain Go files, which ./... must not find
	cp appliance/web/capture/testdata/credo/package.json build/credo
	(cd build/credo && npm install --silent --ignore-scripts --no-audit --no-fund)
	CREDO=$PWD/build/credo GATEHOUSE_TEST_TIER=full go test -count 1 -v -run '^TestCredo$' ./appliance/web/capture
	mkdir -p build/eudi/src
	cp appliance/web/capture/testdata/eudi/pom.xml build/eudi
	cp appliance/web/capture/testdata/eudi/Wallet.kt build/eudi/src
	(cd build/eudi && mvn --quiet --batch-mode)
	EUDI=$PWD/build/eudi GATEHOUSE_TEST_TIER=full go test -count 1 -v -run '^TestEUReferenceLibraries$' ./appliance/web/capture
	;;
chaos-sweeps) # all cases of the tests that CI only samples (testtier.Sweep); the journeys and the histories have their own targets
	sh cmd/deps.sh test full
	sampled=$(packages ./... | using 'testtier\.Sweep' | grep -vx -e ./appliance/web/capture -e ./appliance/kyc/histories)
	hangs=3h GATEHOUSE_TEST_TIER=chaos gotest -json -exec "$tests sweeps" $sampled | report
	;;
chaos-journeys) # a simulated customer in Chromium and Firefox; the challenge runs in real time, so the machine should be idle
	sh cmd/deps.sh test full
	GATEHOUSE_TEST_TIER=chaos go test -timeout $hangs -count 1 -v -parallel 1 ./appliance/web/capture
	;;
chaos-races)
	sh cmd/deps.sh test full
	race $slow $(libraries '"sync' | grep -vxFf <(raced)) | report
	;;
chaos-releases) # upgrades and rollbacks, which build the previous release, and the slow repairs of the runbook
	sh cmd/deps.sh test full
	hangs=90m GATEHOUSE_TEST_TIER=chaos gotest -json ./cmd/gatehouse | report
	;;
*)
	echo "there are no tests named $1" >&2
	exit 2
	;;
esac
