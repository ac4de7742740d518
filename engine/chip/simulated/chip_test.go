package simulated_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/engine/chip"
	"gatehouse/engine/chip/simulated"
	"gatehouse/engine/chip/terminal"
	"gatehouse/engine/chip/testissuer"
)

func issue(t testing.TB, mrz ...string) chip.Files {
	issuer, err := testissuer.New(testissuer.Options{})
	require.NoError(t, err)
	files, err := issuer.Issue(testissuer.Document{MRZ: mrz, Portrait: []byte("\xff\xd8\xff\xe0"), CAM: true, ChipAuthentication: true})
	require.NoError(t, err)
	return files
}

func TestEveryFormOfMRZOpensItsChip(t *testing.T) {
	for number, mrz := range map[string][]string{
		"D23145890":    {"I<UTOD231458907<<<<<<<<<<<<<<<", "7408122F1204159UTO<<<<<<<<<<<6", "ERIKSSON<<ANNA<MARIA<<<<<<<<<<"},
		"D23145890734": {"I<UTOD23145890<7349<<<<<<<<<<<", "7408122F1204159UTO<<<<<<<<<<<6", "ERIKSSON<<ANNA<MARIA<<<<<<<<<<"},
		"D2314589":     {"I<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<", "D2314589<7UTO7408122F1204159<<<<<<<6"},
	} {
		files := issue(t, mrz...)
		c, err := simulated.New(files, simulated.Options{})
		require.NoError(t, err)
		read, err := terminal.Read(t.Context(), c, terminal.Options{Access: terminal.Access{Number: number, Birth: "740812", Expiry: "120415"}})
		require.NoError(t, err, number)
		require.Equal(t, files.Data, read.Data)
	}
}

// FuzzTransmit sends a command after some steps of PACE.
func FuzzTransmit(f *testing.F) {
	files := issue(f, "P<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<", "L898902C36UTO7408122F1204159ZE184226B<<<<<10")
	steps := []string{
		"\x00\xa4\x02\x0c\x02\x01\x1c",
		"\x00\x22\xc1\xa4\x0f\x80\x0a\x04\x00\x7f\x00\x07\x02\x02\x04\x06\x02\x83\x01\x01",
		"\x10\x86\x00\x00\x02\x7c\x00\x00",
	}
	for n, step := range append(steps, "\x00\xb1\x00\x00\x03\x54\x01\x00\x01", "\x0c\xb0\x00\x00\x00\x00\x01\x8e\x00\x00") {
		f.Add(uint8(n), []byte(step))
	}
	f.Fuzz(func(t *testing.T, before uint8, command []byte) {
		c, err := simulated.New(files, simulated.Options{})
		require.NoError(t, err)
		for _, step := range steps[:min(int(before), len(steps))] {
			c.Transmit([]byte(step))
		}
		answer := c.Transmit(command)
		require.GreaterOrEqual(t, len(answer), 2)
		require.NotContains(t, string(answer), "ERIKSSON")
	})
}
