//go:build waivers

package main

import (
	"os"
	"strings"
)

// testWaivers returns what the tests that run this build have waived; see process.Waivers.
func testWaivers() []string { return strings.Fields(os.Getenv("GATEHOUSE_TEST_WAIVERS")) }
