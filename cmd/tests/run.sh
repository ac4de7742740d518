#!/bin/bash
# Runs the tests of the make target $1. TESTFLAGS holds more flags for go test, such as -shuffle=on or -count=1.
set -eu -o pipefail

# The slowest package takes five minutes on two idle cores, and several times that on a busy machine.
hangs=40m
# More packages, and tests in each, run at once than there are cores, because the cluster tests mostly wait.
atonce=$(($(nproc) + 1))
gotest() { go test -vet=off -timeout $hangs -p $atonce -parallel $atonce ${TESTFLAGS:-} "$@"; }
# The random seed of the chaos tests differs on every run.
seed=${SEED:-$(date +%s)}

# The slowest packages start first, so that no core is idle at the end.
longest="./appliance ./cmd/gatehouse ./appliance/web/console ./appliance/web/rest ./store/state ./engine/document ./cluster"
# The tests of these programs belong to 'make test-full' as a whole.
tools="./cmd/eval/... ./cmd/chaos/..."
# These take minutes with the race detector, so they are left to 'make chaos'.
slow="./appliance/web/rest ./appliance/web/console ./appliance/ops/keyrotation ./appliance/kyc/verification/measurement
	./appliance/kyc/faces ./appliance/kyc/models/packs ./appliance/ops/auditlog ./store/state
	./engine ./engine/document ./engine/picture ./store/audit ./store/audit/index ./store/audit/segment"

lines() { printf '%s\n' "$@"; }
packages() { go list -e "$@" | sed 's/^gatehouse/./'; }
product() { lines $longest; packages ./... | grep -vxFf <(lines $longest; packages $tools); }

# race runs the race detector on every library whose code or tests may be concurrent. The journeys cannot keep real
# time with it. It would make loops over pixels take ten times as long, so their packages are compiled without it.
race() {
	concurrent=$(grep -rlE --include='*.go' '^\s*go |\.Go\W|AfterFunc|"sync|synctest|httptest|appliancetest' ./appliance ./cluster ./engine ./store | xargs dirname)
	pixels=$(printf -- '-gcflags=%s=-race=false\n' gatehouse/engine/{picture,document,face,recapture,specimen/...} image/... golang.org/x/image/...)
	gotest -json -short -race -parallel 2 $pixels $(product | grep -xFf <(lines $concurrent) | grep -vxFf <(lines $slow ./appliance/web/capture/journey))
}

case $1 in
test)
	sh cmd/deps.sh test
	# Cached inferences are of no use after a day, because specimens follow the calendar.
	[ ! -d build/inferences ] || find build/inferences -type f -mtime +0 -delete
	gotest -json -short $(product) | go run ./cmd/tests report build/test.json
	;;
test-full) # the marked tests (store/testtier), the tools' tests and the race detector
	sh cmd/deps.sh test full
	marked=$(go run ./cmd/tests full $(product))
	{
		failed=0
		gotest -json $marked || failed=1
		gotest -json $tools || failed=1
		race || failed=1
		exit $failed
	} | go run ./cmd/tests report build/test-full.json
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
chaos-sweeps) # all cases of the tests that CI only samples (testtier.Sweep)
	export GATEHOUSE_TEST_TIER=chaos
	go test -timeout $hangs ./engine ./engine/document ./appliance/kyc/verification/measurement \
		-run '^Test(ReadsHundredSpecimens|CutOffOnTheRight|TwoHundredEngines|ManyVerifications|VerificationsLeakNothing|Copies|HiddenCharacters|UpsideDown)$'
	go test -timeout $hangs -run TestPageAgreesWithCommand ./cmd/gatehouse/internal/audit
	;;
chaos-journeys) # a simulated customer in Chromium and Firefox; the challenge runs in real time, so the machine should be idle
	sh cmd/deps.sh test
	GATEHOUSE_TEST_TIER=chaos go test -timeout $hangs -count 1 -v ./appliance/web/capture/journey
	;;
chaos-races)
	sh cmd/deps.sh test
	gotest -race -short $slow
	GATEHOUSE_TEST_TIER=chaos gotest -race -short -parallel 1 ./appliance ./appliance/base/manual
	;;
chaos-releases) # upgrades and rollbacks; they build other releases, which takes minutes
	GATEHOUSE_TEST_TIER=chaos gotest -short ./cmd/gatehouse
	;;
*)
	echo "there are no tests named $1" >&2
	exit 2
	;;
esac
