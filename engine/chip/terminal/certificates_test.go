package terminal_test

import (
	"bytes"
	"os"
	"slices"
	"testing"
)

// The library embeds two master lists and five certificates, which the linker drops as long as nothing asks for them.
func TestTheLibrarysCertificatesAreNotLinked(t *testing.T) {
	program := must(os.ReadFile(must(os.Executable())))
	for _, backwards := range []string{"ynamreg-acsc", "sdnalrehteN eht fo modgniK", "isargimI"} { // so that the test does not find itself
		name := []byte(backwards)
		if slices.Reverse(name); bytes.Contains(program, name) {
			t.Errorf("the program holds a certificate of %s", name)
		}
	}
}
