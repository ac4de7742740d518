//go:build !waivers

package main

// testWaivers returns nil: the released program waives nothing in a live cluster.
func testWaivers() []string { return nil }
