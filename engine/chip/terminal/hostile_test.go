package terminal_test

import (
	"bytes"
	"context"
	"errors"
	"log"
	"log/slog"
	"os"
	"slices"
	"testing"

	"gatehouse/engine/chip"
	"gatehouse/engine/chip/internal/secure"
	"gatehouse/engine/chip/simulated"
	"gatehouse/engine/chip/terminal"
	"gatehouse/engine/chip/testissuer"
)

const statusOK = "\x90\x00"

// record returns the answers of an honest reading.
func record(t *testing.T, transmit func([]byte) []byte) (answers [][]byte) {
	t.Helper()
	_, err := read(t, func(command []byte) []byte {
		answers = append(answers, transmit(command))
		return answers[len(answers)-1]
	}, 256)
	if err != nil {
		t.Fatal(err)
	}
	return answers
}

func replay(answers [][]byte) func([]byte) []byte {
	return func([]byte) (next []byte) {
		if len(answers) > 0 {
			next = answers[0]
			answers = answers[1:]
		}
		return next
	}
}

func isProtected(answer []byte) bool {
	return len(secure.Objects(answer[:len(answer)-2])[secure.TagMAC]) > 0
}

// changeProtected changes one of the protected answers, which are counted from 0.
func changeProtected(transmit func([]byte) []byte, at int, change func([]byte) []byte) func([]byte) []byte {
	return func(command []byte) []byte {
		answer := transmit(command)
		if !isProtected(answer) {
			return answer
		}
		if at--; at == -1 {
			return change(bytes.Clone(answer))
		}
		return answer
	}
}

func flipMAC(answer []byte) []byte {
	answer[len(answer)-3] ^= 1
	return answer
}

// captureLogs collects what the default loggers get, from a level on.
func captureLogs(t testing.TB, level slog.Level) *bytes.Buffer {
	logged := new(bytes.Buffer)
	before := slog.Default()
	flags := log.Flags()
	slog.SetDefault(slog.New(slog.NewTextHandler(logged, &slog.HandlerOptions{Level: level})))
	t.Cleanup(func() {
		slog.SetDefault(before)
		log.SetOutput(os.Stderr)
		log.SetFlags(flags)
	})
	return logged
}

func TestNoChangedAnswerGivesAnOriginalOrALogLine(t *testing.T) {
	logged := captureLogs(t, slog.LevelInfo)
	changes := map[string]func([]byte) []byte{
		"another MAC":  flipMAC,
		"other data":   func(b []byte) []byte { return append([]byte{b[0], b[1], b[2], b[3] ^ 1}, b[4:]...) },
		"a bare 90 00": func([]byte) []byte { return []byte(statusOK) },
		"no MAC":       func(b []byte) []byte { return slices.Delete(b, len(b)-12, len(b)-2) },
		"nested":       func(b []byte) []byte { return append(bytes.Repeat([]byte{0x30, 0x80}, 100), b...) },
		"half a word":  func(b []byte) []byte { return b[:1] },
		"a flood":      func(b []byte) []byte { return append(make([]byte, 1<<16), b...) },
		"lifted":       func([]byte) []byte { return nil },
	}
	for _, name := range []string{"BAC and AA", "PACE and CA", "PACE-CAM"} {
		c := chipOf(name)
		for what, change := range changes {
			// The reading that ends before the change is the first that must succeed.
			for at, changed := 0, true; changed; at++ {
				changed = false
				r, err := read(t, changeProtected(c.Transmit, at, func(b []byte) []byte {
					changed = true
					return change(b)
				}), 256)
				if changed == (r.Clone == chip.CloneExcluded) || (what == "lifted" && changed && !errors.Is(err, terminal.ErrInterrupted)) {
					t.Errorf("%s, answer %d, %s: %v, %s", name, at, what, err, r.Clone)
				}
			}
		}
	}
	if logged.Len() > 0 {
		t.Errorf("the log has %q", logged)
	}
}

func TestNoChipIsReadWhileKeysWouldBeLogged(t *testing.T) {
	c := chipOf("PACE and CA")
	logged := captureLogs(t, slog.LevelDebug)
	if _, err := terminal.Read(t.Context(), c, terminal.Options{Access: access()}); err == nil || logged.Len() > 0 {
		t.Errorf("got %v, and the log has %q", err, logged)
	}
}

func TestAReplayedReadingFails(t *testing.T) {
	for name := range kinds() {
		if _, err := read(t, replay(record(t, chipOf(name).Transmit)), 256); !errors.Is(err, terminal.ErrRelay) {
			t.Errorf("%s: got %v, want ErrRelay", name, err)
		}
	}
}

// The library takes an answer without data as protected, so it would believe this clone.
func TestOneDamagedAnswerMakesNoChipASuspect(t *testing.T) {
	for damaged, total := 0, 1; damaged < total; damaged++ {
		genuine, n := must(simulated.New(filesOf("BAC and CA"), simulated.Options{})), 0
		r, _ := read(t, func(command []byte) []byte {
			answer := genuine.Transmit(command)
			if n++; n-1 == damaged && len(answer) > 2 {
				answer[len(answer)-3] ^= 1
			}
			return answer
		}, 256)
		total = max(total, n)
		if r.Clone == chip.CloneSuspected {
			t.Errorf("with answer %d damaged, a genuine chip is suspected", damaged)
		}
	}
}

func TestChipAuthenticationNeedsAProtectedAnswer(t *testing.T) {
	clone := must(simulated.New(filesOf("BAC and CA"), simulated.Options{Clone: true}))
	r, err := read(t, func(command []byte) []byte {
		if answer := clone.Transmit(command); string(answer) != "\x69\x88" {
			return answer
		}
		return []byte(statusOK)
	}, 256)
	if r.Clone != chip.CloneSuspected {
		t.Errorf("got %v and %s, want a suspected clone", err, r.Clone)
	}
}

func refuseChipAuthentication(transmit func([]byte) []byte) func([]byte) []byte {
	return func(command []byte) []byte {
		if command[1] == 0x22 && command[2] == 0x41 {
			return []byte{0x6a, 0x80}
		}
		return transmit(command)
	}
}

func TestAChipThatRefusesItsProofDoesNotCount(t *testing.T) {
	r, err := read(t, refuseChipAuthentication(chipOf("BAC and CA").Transmit), 256)
	if !r.LacksProof() {
		t.Errorf("the reading gives %v, %+v", err, r)
	}
}

func TestAWithheldGroupEndsTheReading(t *testing.T) {
	for _, group := range []string{chip.DG14, chip.DG15} {
		files := filesOf("everything")
		delete(files.Data, group)
		if _, err := read(t, must(simulated.New(files, simulated.Options{})).Transmit, 256); !errors.Is(err, terminal.ErrUnsupported) {
			t.Errorf("without %s: %v", group, err)
		}
	}
}

func TestForgedStepsOfPACE(t *testing.T) {
	dynamic := func(tag int, value []byte) []byte {
		return append(secure.Object(0x7c, secure.Object(tag, value)), statusOK...)
	}
	offCurve := append([]byte{4}, bytes.Repeat([]byte{1}, 64)...)
	for name, c := range map[string]struct {
		tag   int
		value func(sent []byte) []byte
	}{
		"an empty nonce":            {0x80, func([]byte) []byte { return nil }},
		"a nonce of part a block":   {0x80, func([]byte) []byte { return make([]byte, 9) }},
		"a reflected mapping key":   {0x82, func(sent []byte) []byte { return sent }},
		"a mapping key off a curve": {0x82, func([]byte) []byte { return offCurve }},
		"a mapping key at infinity": {0x82, func([]byte) []byte { return append([]byte{4}, make([]byte, 64)...) }},
		"a reflected key":           {0x84, func(sent []byte) []byte { return sent }},
		"a key off the curve":       {0x84, func([]byte) []byte { return offCurve }},
		"a reflected token":         {0x86, func(sent []byte) []byte { return sent }},
		"another token":             {0x86, func([]byte) []byte { return make([]byte, 8) }},
	} {
		honest, forged := chipOf("PACE"), false
		_, err := read(t, func(command []byte) []byte {
			if forged {
				t.Errorf("%s: the terminal goes on", name)
			}
			answer := honest.Transmit(command)
			if _, forged = secure.Objects(secure.Objects(answer[:len(answer)-2])[0x7c])[c.tag]; !forged {
				return answer
			}
			return dynamic(c.tag, c.value(secure.Objects(secure.Objects(command[5 : len(command)-1])[0x7c])[c.tag-1]))
		}, 256)
		if !errors.Is(err, terminal.ErrRelay) {
			t.Errorf("%s: got %v, want ErrRelay", name, err)
		}
	}
}

// withCardAccess answers the unprotected commands for EF.CardAccess with another file, or with none.
func withCardAccess(transmit func([]byte) []byte, file []byte) func([]byte) []byte {
	return func(command []byte) []byte {
		switch {
		case bytes.HasPrefix(command, []byte{0, 0xa4, 2}) && file == nil:
			return []byte{0x6a, 0x82}
		case bytes.HasPrefix(command, []byte{0, 0xa4, 2}):
			return []byte(statusOK)
		case bytes.HasPrefix(command, []byte{0, 0xb0}):
			return append(bytes.Clone(file[command[3]:][:command[4]]), statusOK...)
		}
		return transmit(command)
	}
}

func TestCardAccessMustAgreeWithTheSignedFiles(t *testing.T) {
	classic := bytes.Replace(testissuer.CardAccess(false), []byte{4, 2, 2}, []byte{4, 1, 2}, 1)
	for name, c := range map[string]struct {
		chip string
		file []byte
		want error
	}{
		"unchanged":         {"PACE-CAM", testissuer.CardAccess(true), nil},
		"hidden":            {"PACE and CA", nil, terminal.ErrRelay},
		"spoilt":            {"PACE and CA", []byte("\x31\x05 junk"), terminal.ErrRelay},
		"only classic DH":   {"PACE and CA", classic, terminal.ErrRelay},
		"without PACE-CAM":  {"PACE-CAM", testissuer.CardAccess(false), terminal.ErrRelay},
		"with PACE-CAM":     {"PACE", testissuer.CardAccess(true), terminal.ErrRelay},
		"DH, and no signed": {"BAC and AA", classic, nil},
	} {
		if _, err := read(t, withCardAccess(chipOf(c.chip).Transmit, c.file), 256); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

// A forger shows copied files, and lets a genuine chip of their own, opened with its own number, do PACE-CAM.
func TestAnotherPersonsChipProvesNothing(t *testing.T) {
	other := passport(kinds()["PACE-CAM"].document, 600)
	other.MRZ[0] = "P<UTOFORGER<<FRED<<<<<<<<<<<<<<<<<<<<<<<<<<<"
	own := must(simulated.New(must(issuer().Issue(other)), simulated.Options{CAN: can}))
	// The copy has the victim's EF.SOD and portrait, and the EF.CardSecurity that goes with the forger's DG1.
	copied := filesOf("PACE-CAM")
	copied.Data[chip.DG1] = must(issuer().Issue(other)).Data[chip.DG1]
	answering := must(simulated.New(copied, simulated.Options{CAN: can}))
	r := &relay{transmit: func(command []byte) []byte {
		if isCAM := command[1] == 0x22 && bytes.Contains(command, []byte{2, 2, 4, 6, 2}); isCAM {
			answering = own
		}
		return answering.Transmit(command)
	}}
	if _, err := terminal.Read(t.Context(), r, terminal.Options{Access: terminal.Access{CAN: can}}); !errors.Is(err, terminal.ErrRelay) || answering != own {
		t.Errorf("got %v", err)
	}
}

type relayFunc func(commands [][]byte) ([][]byte, error)

func (f relayFunc) Exchange(_ context.Context, commands [][]byte) ([][]byte, error) {
	return f(commands)
}

func TestLimits(t *testing.T) {
	if _, err := read(t, must(simulated.New(must(issuer().Issue(passport(testissuer.Document{}, 200_000))), simulated.Options{})).Transmit,
		extended); !errors.Is(err, terminal.ErrUnsupported) {
		t.Errorf("a portrait of 200 KB: %v", err)
	}
	// An EF.CardAccess of 32 KB that comes byte by byte.
	dripping := &relay{transmit: func(command []byte) []byte {
		if bytes.Equal(command, []byte{0, 0xb0, 0, 0, 5}) {
			return []byte("\x31\x82\x7f\x00\x00" + statusOK)
		}
		return []byte("\x00" + statusOK)
	}}
	_, err := terminal.Read(t.Context(), dripping, terminal.Options{Access: access()})
	if !errors.Is(err, terminal.ErrUnsupported) || dripping.commands > 2000 {
		t.Errorf("a dripping chip: %v after %d commands", err, dripping.commands)
	}
	broken := errors.New("broken")
	for want, r := range map[error]relayFunc{
		terminal.ErrRelay: func([][]byte) ([][]byte, error) { return slices.Repeat([][]byte{[]byte(statusOK)}, 99), nil },
		broken:            func([][]byte) ([][]byte, error) { return nil, broken },
	} {
		if _, err := terminal.Read(t.Context(), r, terminal.Options{Access: access()}); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

func TestAReaderThatLosesExtendedAnswersIsAskedForShortOnes(t *testing.T) {
	c := chipOf("PACE and CA")
	r, err := read(t, func(command []byte) []byte {
		if answer := c.Transmit(command); len(answer) <= 258 {
			return answer
		}
		return nil
	}, extended)
	if r.Proof != chip.ChipAuthentication {
		t.Errorf("the reading gives %v, %+v", err, r)
	}
}

// FuzzRelay puts a relay before a clone, which overwrites, cuts or replaces the answers from one on.
func FuzzRelay(f *testing.F) {
	names := []string{"BAC and AA", "PACE and CA", "PACE-CAM"}
	files := []chip.Files{filesOf(names[0]), filesOf(names[1]), filesOf(names[2])}
	signer := issuer()
	for at := range uint8(60) {
		f.Add(at, at/2, at%4, uint8(0), []byte("\x7c\x02\x80\x00"+statusOK))
	}
	f.Fuzz(func(t *testing.T, kind, at, how, offset uint8, b []byte) {
		logged := captureLogs(t, slog.LevelInfo)
		clone := must(simulated.New(files[int(kind)%len(files)], simulated.Options{Issuer: signer, Clone: true}))
		r := new(relay)
		r.transmit = func(command []byte) []byte {
			answer := clone.Transmit(command)
			switch n := r.commands - 1; {
			case n < int(at), n > int(at) && how%4 != 3:
			case how%4 == 0:
				copy(answer[int(offset)%len(answer):], b)
			case how%4 == 1:
				answer = slices.Concat(answer[:int(offset)%len(answer)], b)
			default:
				answer = b
			}
			return answer
		}
		got, err := terminal.Read(t.Context(), r, terminal.Options{Access: access(), MaxAnswer: 256 << (kind / 128 * 8), Nonce: []byte(nonce)})
		if err != nil {
			checkError(t, got, err)
		} else if result := chip.Verify(got, signer.Anchors(), []byte(nonce)); result.Clone == chip.CloneExcluded || result.Clone == chip.CloneNotSupported {
			t.Errorf("a clone gives %+v", result)
		}
		if logged.Len() > 0 || r.commands > 2000 {
			t.Errorf("after %d commands, the log has %q", r.commands, logged)
		}
	})
}

// FuzzFiles reaches what the MAC hides from FuzzRelay: a chip that knows the MRZ, and makes up DG14 and EF.CardAccess.
func FuzzFiles(f *testing.F) {
	signer := issuer()
	for name := range kinds() {
		if dg14 := filesOf(name).Data[chip.DG14]; dg14 != nil {
			f.Add(secure.Objects(dg14)[0x6e], testissuer.CardAccess(kinds()[name].document.CAM))
		}
	}
	f.Fuzz(func(t *testing.T, infos, cardAccess []byte) {
		logged := captureLogs(t, slog.LevelInfo)
		files, err := signer.Issue(passport(testissuer.Document{Groups: map[int][]byte{14: secure.Object(0x6e, infos)}}, 100))
		if err != nil || len(cardAccess) > 200 {
			return
		}
		c := must(simulated.New(files, simulated.Options{Issuer: signer, CAN: can}))
		r := &relay{transmit: withCardAccess(c.Transmit, append(bytes.Clone(cardAccess), make([]byte, 512)...))}
		got, err := terminal.Read(t.Context(), r, terminal.Options{Access: access(), Nonce: []byte(nonce)})
		if err != nil {
			checkError(t, got, err)
		} else if result := chip.Verify(got, signer.Anchors(), []byte(nonce)); result.Status != chip.Authentic {
			t.Errorf("got %+v", result)
		}
		if logged.Len() > 0 {
			t.Errorf("the log has %q", logged)
		}
	})
}
