package engine_test

import (
	"runtime"
	"testing"

	"gatehouse/engine"
	"gatehouse/engine/enginetest"
	"gatehouse/store/testtier"
)

// Opening and closing engines leaks nothing.
func TestTwoHundredEngines(t *testing.T) {
	testtier.Full(t)
	warmUp, rounds := 3, testtier.Sweep(15, 200)
	c := engine.Config{Runtime: enginetest.Runtime(t), Pack: enginetest.Pack(t)}
	p := scaled(sample(t, "obama"), 300)
	round := func() {
		e, err := engine.Open(c)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := look(t.Context(), e.Faces, p); err != nil {
			t.Error(err)
		}
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	}
	var before enginetest.Usage
	for i := range rounds {
		if i == warmUp {
			before = enginetest.Measure(t)
		}
		round()
	}
	before.CheckNoLeak(t, 8<<20)
	runtime.KeepAlive(c) // freeing the pack would hide a leak of its size
}
