package terminal_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"gatehouse/engine/chip"
	"gatehouse/engine/chip/simulated"
	"gatehouse/engine/chip/terminal"
	"gatehouse/engine/chip/testissuer"
)

const (
	nonce    = "\x01\x02\x03\x04\x05\x06\x07\x08"
	can      = "123456"
	extended = 65536
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func issuer() *testissuer.Issuer { return must(testissuer.New(testissuer.Options{})) }

func access() terminal.Access {
	return terminal.Access{Number: "L898902C3", Birth: "740812", Expiry: "120415"}
}

// passport completes a document, with a portrait in which no piece is like another.
func passport(d testissuer.Document, portraitSize int) testissuer.Document {
	d.MRZ = []string{"P<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<", "L898902C36UTO7408122F1204159ZE184226B<<<<<10"}
	d.FullName = "ERIKSSON<<ANNA<MARIA"
	for d.Portrait = []byte("\xff\xd8\xff\xe0"); len(d.Portrait) < portraitSize; {
		d.Portrait = fmt.Append(d.Portrait, len(d.Portrait))
	}
	return d
}

// kind is a chip with the proof that it gives.
type kind struct {
	document testissuer.Document
	proof    chip.Proof
}

func kinds() map[string]kind {
	return map[string]kind{
		"BAC":         {testissuer.Document{Passive: true}, ""},
		"BAC and AA":  {testissuer.Document{}, chip.ActiveAuthentication},
		"BAC and CA":  {testissuer.Document{Passive: true, ChipAuthentication: true}, chip.ChipAuthentication},
		"PACE":        {testissuer.Document{Passive: true, PACE: true}, ""},
		"PACE and CA": {testissuer.Document{Passive: true, PACE: true, ChipAuthentication: true}, chip.ChipAuthentication},
		"PACE-CAM":    {testissuer.Document{Passive: true, CAM: true}, chip.PACECAM},
		"everything":  {testissuer.Document{CAM: true, ChipAuthentication: true}, chip.ChipAuthentication},
	}
}

func filesOf(name string) chip.Files {
	return must(issuer().Issue(passport(kinds()[name].document, 600)))
}

func chipOf(name string) *simulated.Chip {
	return must(simulated.New(filesOf(name), simulated.Options{}))
}

// relay passes commands to a function, which returns nil for no answer, and counts them.
type relay struct {
	transmit        func(command []byte) []byte
	trips, commands int
}

func (r *relay) Exchange(_ context.Context, commands [][]byte) ([][]byte, error) {
	r.trips++
	var answers [][]byte
	for _, command := range commands {
		r.commands++
		answer := r.transmit(command)
		if answer == nil {
			break
		}
		answers = append(answers, answer)
	}
	return answers, nil
}

// read reads a chip as a node does, and verifies what comes.
func read(t *testing.T, transmit func([]byte) []byte, maxAnswer int) (chip.Result, error) {
	t.Helper()
	f, err := terminal.Read(t.Context(), &relay{transmit: transmit}, terminal.Options{Access: access(), MaxAnswer: maxAnswer, Nonce: []byte(nonce)})
	if err != nil {
		checkError(t, f, err)
		return chip.Result{}, err
	}
	return chip.Verify(f, issuer().Anchors(), []byte(nonce)), nil
}

// checkError checks that an error has a kind, no files beside it, and nothing of the library's texts.
func checkError(t *testing.T, f chip.Files, err error) {
	t.Helper()
	known := []error{terminal.ErrAccess, terminal.ErrNoPassport, terminal.ErrInterrupted, terminal.ErrUnsupported, terminal.ErrRelay}
	isTyped := slices.ContainsFunc(known, func(kind error) bool { return errors.Is(err, kind) })
	if !isTyped || f.Data != nil || f.Proof != "" || strings.ContainsAny(err.Error(), "[<") || len(err.Error()) > 160 {
		t.Errorf("the error %q comes with %d files", err, len(f.Data))
	}
}

func TestAnOriginalGivesItsProofAndACloneIsSuspected(t *testing.T) {
	for name, k := range kinds() {
		r, err := read(t, chipOf(name).Transmit, extended)
		if err != nil || r.Status != chip.Authentic || r.Proof != k.proof || r.LacksProof() || r.FullName == "" {
			t.Errorf("the original of %s: %v, %+v", name, err, r)
		}
		want := chip.CloneSuspected
		if k.proof == "" {
			want = chip.CloneNotSupported
		}
		if r, err := read(t, must(simulated.New(filesOf(name), simulated.Options{Clone: true})).Transmit, extended); r.Clone != want {
			t.Errorf("a clone of %s: %v, %s", name, err, r.Clone)
		}
	}
}

// At 50 ms each, 100 round trips would take the 5 s that a reading may need.
func TestRoundTrips(t *testing.T) {
	for _, name := range []string{"BAC and AA", "PACE and CA", "PACE-CAM"} {
		for _, size := range []int{20_000, 40_000} {
			files := must(issuer().Issue(passport(kinds()[name].document, size)))
			for _, maxAnswer := range []int{256, extended} {
				var progress []int
				r := &relay{transmit: must(simulated.New(files, simulated.Options{})).Transmit}
				o := terminal.Options{Access: access(), MaxAnswer: maxAnswer, Nonce: []byte(nonce)}
				o.Progress = func(percent int) { progress = append(progress, percent) }
				got, err := terminal.Read(t.Context(), r, o)
				t.Logf("%s, a portrait of %d bytes, answers of up to %d: %d round trips, %d commands", name, size, maxAnswer, r.trips, r.commands)
				if err != nil || !maps.EqualFunc(got.Data, files.Data, bytes.Equal) {
					t.Fatalf("the files differ: %v", err)
				}
				// The bound leaves room for chip authentication to start again twice.
				if r.trips > 45 || len(progress) < 3 || !slices.IsSorted(progress) || progress[len(progress)-1] != 100 {
					t.Errorf("%d round trips, with the progress %v", r.trips, progress)
				}
			}
		}
	}
}

func TestAccess(t *testing.T) {
	wrong := access()
	wrong.Birth = "740813"
	withCAN := func() *simulated.Chip { return must(simulated.New(filesOf("BAC and AA"), simulated.Options{CAN: can})) }
	bankCard := &relay{transmit: func([]byte) []byte { return []byte{0x6a, 0x82} }}
	for name, c := range map[string]struct {
		relay  terminal.Relay
		access terminal.Access
		want   error
	}{
		"the CAN":           {withCAN(), terminal.Access{CAN: can}, nil},
		"another CAN":       {withCAN(), terminal.Access{CAN: "654321"}, terminal.ErrAccess},
		"no CAN":            {withCAN(), terminal.Access{CAN: "12345x"}, terminal.ErrAccess},
		"a CAN for BAC":     {chipOf("BAC"), terminal.Access{CAN: can}, terminal.ErrUnsupported},
		"another MRZ, BAC":  {chipOf("BAC"), wrong, terminal.ErrAccess},
		"another MRZ, PACE": {chipOf("PACE"), wrong, terminal.ErrAccess},
		"nothing":           {chipOf("BAC"), terminal.Access{}, terminal.ErrAccess},
		"a bank card":       {bankCard, access(), terminal.ErrNoPassport},
	} {
		if _, err := terminal.Read(t.Context(), c.relay, terminal.Options{Access: c.access}); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestACancelledReadingSendsNothing(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	r := &relay{transmit: chipOf("BAC").Transmit}
	_, err := terminal.Read(ctx, r, terminal.Options{Access: access()})
	if !errors.Is(err, terminal.ErrInterrupted) || !errors.Is(err, context.Canceled) || r.trips > 0 {
		t.Errorf("got %v after %d round trips", err, r.trips)
	}
}
