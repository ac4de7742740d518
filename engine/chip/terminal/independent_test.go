package terminal_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	"gatehouse/engine/chip"
	"gatehouse/engine/chip/chiptest"
	"gatehouse/engine/chip/terminal"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/store/testtier"
)

type options = chiptest.Options

func suite(curve, cipher string) chiptest.Suite { return chiptest.Suite{Curve: curve, Cipher: cipher} }

// independent starts a chip that shares no code with the terminal.
func independent(t *testing.T, o options, portraitSize int) (chip.Files, func([]byte) []byte) {
	t.Helper()
	o.Document = passport(testissuer.Document{}, portraitSize)
	c := chiptest.Start(t, o)
	return c.Files, func(command []byte) []byte { return must(c.Transmit(command)) }
}

func TestIndependentChips(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	const brainpool, nist = "brainpoolP256r1", "prime256v1"
	for proof, all := range map[chip.Proof][]options{
		"": {{}, {PACE: suite(brainpool, "AES-256")}, {PACE: suite("secp224r1", "AES-192")}, {PACE: suite("brainpoolP192r1", "3DES")}},
		chip.ActiveAuthentication: {
			{Active: "RSA-1024"},
			{Active: "ECDSA", PACE: suite(brainpool, "3DES")},
		},
		chip.ChipAuthentication: {
			{ChipAuthentication: suite(brainpool, "3DES")},
			{ChipAuthentication: suite(nist, "3DES"), TwoSteps: true},
			{ChipAuthentication: suite("prime192v1", "3DES")},
			{PACE: suite(brainpool, "AES-128"), ChipAuthentication: suite(brainpool, "AES-128"), CAM: true},
			{PACE: suite(nist, "AES-256"), ChipAuthentication: suite(nist, "3DES")},
			{PACE: suite(nist, "3DES"), ChipAuthentication: suite("brainpoolP224r1", "AES-192")},
			{PACE: suite("secp384r1", "AES-128"), ChipAuthentication: suite("secp384r1", "AES-128")},
			{PACE: suite("brainpoolP320r1", "AES-256"), ChipAuthentication: suite("brainpoolP512r1", "AES-256"), Active: "ECDSA"},
			{PACE: suite(nist, "AES-256"), ChipAuthentication: suite("secp521r1", "AES-256")},
		},
		chip.PACECAM: {
			{PACE: suite(brainpool, "AES-128"), CAM: true},
			{PACE: suite("brainpoolP384r1", "AES-256"), CAM: true, Extended: true},
			{PACE: suite(nist, "AES-192"), CAM: true, ChipAuthentication: suite("DH", "3DES")},
		},
	} {
		for _, o := range all {
			t.Run(fmt.Sprint(o.PACE, o.CAM, o.ChipAuthentication, o.Active), func(t *testing.T) {
				_, original := independent(t, o, 3000)
				if r, err := read(t, original, extended); err != nil || r.Status != chip.Authentic || r.Proof != proof || r.LacksProof() {
					t.Errorf("the original: %v, %+v", err, r)
				}
				if proof != "" {
					o.Clone = true
					_, clone := independent(t, o, 3000)
					if r, err := read(t, clone, extended); r.Status != chip.Authentic || r.Clone != chip.CloneSuspected {
						t.Errorf("a clone: %v, %+v", err, r)
					}
				}
			})
		}
	}
}

// On P-521 every second shared secret begins with a zero, which the library drops.
func TestALeadingZeroStopsNoHonestChip(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	p521 := suite("secp521r1", "AES-256")
	_, transmit := independent(t, options{PACE: p521, ChipAuthentication: p521}, 600)
	for range 6 {
		if r, err := read(t, transmit, 256); r.Proof != chip.ChipAuthentication {
			t.Fatalf("an honest chip gives %v, %s", err, r.Clone)
		}
	}
}

func TestLengthsOfAnIndependentChip(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	aes := suite("brainpoolP256r1", "AES-128")
	for name, c := range map[string]struct {
		options     options
		maxAnswer   int
		maxCommands int
	}{
		"both extended":        {options{PACE: aes, Extended: true}, extended, 60},
		"both extended, 3DES":  {options{Extended: true}, extended, 60},
		"a small reader":       {options{PACE: aes, Extended: true}, 1024, 90},
		"a short reader":       {options{PACE: aes, Extended: true}, 256, 240},
		"a short chip":         {options{PACE: aes}, extended, 250},
		"a short chip, 3DES":   {options{}, extended, 250},
		"a chip that gives 1K": {options{PACE: aes, Extended: true, MaxPiece: 1000}, extended, 90},
		"a chip that gives 99": {options{MaxPiece: 99}, 256, 520},
	} {
		t.Run(name, func(t *testing.T) {
			files, transmit := independent(t, c.options, 40_000) // beyond the offsets of the even READ BINARY
			r := &relay{transmit: func(command []byte) []byte {
				answer := transmit(command)
				if len(answer)-2 > c.maxAnswer {
					t.Errorf("an answer has %d bytes", len(answer))
				}
				return answer
			}}
			got, err := terminal.Read(t.Context(), r, terminal.Options{Access: access(), MaxAnswer: c.maxAnswer})
			t.Logf("%d round trips, %d commands", r.trips, r.commands)
			if err != nil || !maps.EqualFunc(got.Data, files.Data, bytes.Equal) || r.trips > 35 || r.commands > c.maxCommands {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestAccessToAnIndependentChip(t *testing.T) {
	testtier.Full(t)
	wrong := access()
	wrong.Number = "L898902C4"
	_, withBAC := independent(t, options{}, 600)
	_, withPACE := independent(t, options{PACE: suite("brainpoolP256r1", "AES-128"), CAN: can}, 600)
	for _, c := range []struct {
		transmit func([]byte) []byte
		access   terminal.Access
		want     error
	}{
		{withBAC, wrong, terminal.ErrAccess},
		{withPACE, wrong, terminal.ErrAccess},
		{withPACE, terminal.Access{CAN: "000000"}, terminal.ErrAccess},
		{withPACE, terminal.Access{CAN: can}, nil},
	} {
		if _, err := terminal.Read(t.Context(), &relay{transmit: c.transmit}, terminal.Options{Access: c.access}); !errors.Is(err, c.want) {
			t.Errorf("%+v: got %v, want %v", c.access, err, c.want)
		}
	}
}

func TestAProofThatCannotBeRunIsNoSuspicion(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	_, classic := independent(t, options{ChipAuthentication: suite("DH", "3DES")}, 600)
	if r, err := read(t, classic, extended); !r.LacksProof() || !errors.Is(r.CloneErr, chip.ErrUnsupported) {
		t.Errorf("classic Diffie-Hellman: %v, %+v", err, r)
	}
	for _, bits := range []string{"RSA-2048", "RSA-2304"} {
		_, long := independent(t, options{Active: bits, Extended: true}, 600)
		if r, err := read(t, long, 256); !r.LacksProof() {
			t.Errorf("%s, whose signature the reader cannot receive: %v, %+v", bits, err, r)
		}
		if r, err := read(t, long, extended); r.Proof != chip.ActiveAuthentication {
			t.Errorf("%s, with a reader that can: %v, %+v", bits, err, r)
		}
	}
}

func TestAnIndependentChipBehindADishonestRelay(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	aes := suite("brainpoolP256r1", "AES-128")
	for _, group := range []int{14, 15} {
		_, transmit := independent(t, options{PACE: aes, ChipAuthentication: aes, Active: "ECDSA", Withhold: []int{group}}, 600)
		if _, err := read(t, transmit, extended); !errors.Is(err, terminal.ErrUnsupported) {
			t.Errorf("without DG%d: %v", group, err)
		}
	}
	// This chip's key for PACE-CAM is not in DG14, so it could be that of any document of the country.
	_, twoKeys := independent(t, options{PACE: aes, ChipAuthentication: aes, CAM: true}, 600)
	if r, err := read(t, refuseChipAuthentication(twoKeys), extended); !r.LacksProof() {
		t.Errorf("PACE-CAM in place of chip authentication: %v, %+v", err, r)
	}
	for _, o := range []options{{Active: "ECDSA"}, {PACE: aes, ChipAuthentication: aes}, {PACE: aes, CAM: true}} {
		_, transmit := independent(t, o, 600)
		recorded := record(t, transmit)
		if r, err := read(t, replay(recorded), 256); err == nil {
			t.Errorf("a replayed reading gives %+v", r)
		}
		last := len(slices.DeleteFunc(recorded, func(answer []byte) bool { return !isProtected(answer) })) - 1
		for _, at := range []int{0, last / 2} {
			if r, err := read(t, changeProtected(transmit, at, flipMAC), 256); r.Clone == chip.CloneExcluded {
				t.Errorf("with answer %d changed: %v, %+v", at, err, r)
			}
		}
	}
}
