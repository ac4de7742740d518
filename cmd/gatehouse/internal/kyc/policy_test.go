package kyc

import (
	"io"
	"os"
	"testing"

	"gatehouse/cmd/gatehouse/internal/cli"
)

func TestDocumentIsExactExceptOnATerminal(t *testing.T) {
	device, err := os.Open(os.DevNull) // a character device, like a terminal
	if err != nil {
		t.Fatal(err)
	}
	defer device.Close()
	const text = "format: 1\r\n# \x1b[2J"
	for out, want := range map[io.Writer]string{io.Discard: text, device: "format: 1\n#  [2J\n"} {
		if got := formatDocument(&cli.Call{Out: &cli.Output{W: out}}, text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
