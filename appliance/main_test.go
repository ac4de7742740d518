package appliance_test

import (
	"flag"
	"testing"

	"gatehouse/store/testtier"
)

// TestMain races one test at a time. Under the detector, three nodes with a backup need about half a core even while they
// wait, and with less they commit nothing in time.
func TestMain(m *testing.M) {
	flag.Parse()
	if testtier.RaceDetector {
		if err := flag.Set("test.parallel", "1"); err != nil {
			panic(err)
		}
	}
	m.Run()
}
